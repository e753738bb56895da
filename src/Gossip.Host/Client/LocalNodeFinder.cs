using System.Net.Sockets;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Finds the node on this machine for a command that names none. It only connects to loopback
/// addresses, and sends nothing.
/// </summary>
/// <param name="Default">The API of a seed. It is used whenever something listens there.</param>
/// <param name="Directories">Data directories in which a node may have left its address.</param>
/// <param name="Member">The API of a member.</param>
internal sealed record LocalNodeFinder(string Default, string[] Directories, string Member)
{
    /// <summary>Bounds the wait for a node whose queue of connections is full.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    public static LocalNodeFinder OfThisMachine => new(
        $"http://{NodeRole.Seed.Api}",
        [
            .. new[]
            {
                EnvironmentNames.Read(OptionKey.VariableOf("data-directory")),
                NodeRole.Seed.Options.DataDirectory,
                NodeRole.Member.Options.DataDirectory,
            }.OfType<string>(),
        ],
        $"http://{NodeRole.Member.Api}");

    /// <summary>Returns the URL of a node's API, or the default if no node is running.</summary>
    /// <param name="hasToken">A token is sent only to the default, or to an address given.</param>
    /// <param name="note">Is told when the result is not the default.</param>
    /// <exception cref="CommandException">unreachable: the token is not for that node.</exception>
    public string Find(bool hasToken, Action<string> note)
    {
        var found = Directories.Select(AddressIn).Prepend(Default).Append(Member)
            .OfType<string>().Distinct().FirstOrDefault(IsListening) ?? Default;
        if (found == Default)
        {
            return found;
        }

        if (hasToken)
        {
            throw new CommandException(ExitCode.Unreachable, "unreachable",
                $"No node is reachable at {Default}. Something listens at {found}, but your token "
                + "may not be meant for it. To send the token there, add"
                + $"{ShellCommand.Option("--api", found)}");
        }

        note($"using the node at {found}, because none is running at {Default}");
        return found;
    }

    private static string? AddressIn(string directory) =>
        Uri.TryCreate(ApiAddressFile.ReadIfPermitted(directory), UriKind.Absolute, out var url)
        && url is { IsLoopback: true, Scheme: "http" or "https" }
            ? url.GetLeftPart(UriPartial.Authority)
            : null;

    /// <summary>A node that is too busy to accept must not be mistaken for none.</summary>
    private static bool IsListening(string address)
    {
        var url = new Uri(address);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.SendTimeout = (int)ConnectTimeout.TotalMilliseconds;
        try
        {
            socket.Connect(url.IdnHost, url.Port);
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is SocketError.TimedOut or SocketError.InProgress
                or SocketError.WouldBlock or SocketError.ConnectionReset;
        }
    }
}
