using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip.Actors.Storage;
using Gossip.Mqtt.Access;

namespace Gossip.Host.Import;

/// <summary>The machine on which the command runs.</summary>
internal sealed class LocalMachine : IMachine
{
    private const int KeyBytesMax = 256 * 1024;

    public string WorkingDirectory { get; init; } = Environment.CurrentDirectory;

    /// <summary>A container can have sockets for IPv6, but no address to bind them to.</summary>
    public bool HasIPv6 => Socket.OSSupportsIPv6 && NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
        .Any(unicast => unicast.Address.Equals(IPAddress.IPv6Loopback));

    public IReadOnlyList<IPAddress> Resolve(string host)
    {
        try
        {
            var addresses = Dns.GetHostAddresses(host);

            // For the machine's own name, .NET adds the addresses of all interfaces, although the
            // name often stands for loopback only.
            return host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)
                ? [.. addresses.Take(1)]
                : addresses;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    public string? ReadText(string path) => OrNull(() => File.ReadAllText(path));

    public IReadOnlyList<string>? ListFiles(string directory) =>
        OrNull(() => Directory.GetFiles(directory));

    public string? FindProblem(string setting, string path)
    {
        try
        {
            Load(setting, path);
            return null;
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or AccessFileException)
        {
            return e.Message;
        }
    }

    /// <summary>Reads a file with the code that a node uses for it.</summary>
    private static void Load(string setting, string path) => _ = setting switch
    {
        "keyfile" => PrivateFile.Read(path, KeyBytesMax),
        "password_file" => PasswordFile.Parse(Read(path)),
        "acl_file" => AclFile.Parse(Read(path)),
        "cafile" or "capath" =>
            ClientTrust.Parse(path, ClientTrust.ListAuthorityFiles(path).Select(Read), null),
        _ => (object)Read(path),
    };

    private static FileContent Read(string path) => new(path, File.ReadAllBytes(path));

    private static T? OrNull<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
