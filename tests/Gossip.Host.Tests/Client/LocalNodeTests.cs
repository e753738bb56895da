using System.Net;
using System.Net.Sockets;
using Gossip.Host.Client;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Tests.Client;

/// <summary>Which node a command uses when it names none. All ports are the test's own.</summary>
public sealed class LocalNodeTests : IDisposable
{
    private readonly Socket _seed = Reserve();
    private readonly Socket _member = Reserve();
    private readonly Socket _stored = Reserve();
    private readonly string _data = Directory.CreateTempSubdirectory("gossip-local-").FullName;
    private readonly List<string> _notes = [];

    public LocalNodeTests() => Store(UrlOf(_stored));

    public void Dispose()
    {
        _seed.Dispose();
        _member.Dispose();
        _stored.Dispose();
        Directory.Delete(_data, recursive: true);
    }

    [Fact]
    public void The_seed_comes_before_the_address_in_a_data_directory_and_that_before_the_member()
    {
        Assert.Equal(UrlOf(_seed), Find());
        foreach (var node in new[] { _member, _stored, _seed })
        {
            node.Listen();
            Assert.Equal(UrlOf(node), Find());
        }

        Assert.Equal(2, _notes.Count);
        Assert.StartsWith(
            $"using the node at {UrlOf(_member)},", _notes[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_is_for_the_default_address_only()
    {
        _member.Listen();
        var refusal = Assert.Throws<CommandException>(() => Find(hasToken: true));
        _seed.Listen();

        Assert.Equal(ExitCode.Unreachable, refusal.ExitCode);
        Assert.EndsWith($"add --api {UrlOf(_member)}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(UrlOf(_seed), Find(hasToken: true));
    }

    /// <summary>0.0.0.0 is not loopback, but Linux would connect it to the listener.</summary>
    [Theory]
    [InlineData("http://0.0.0.0:PORT")]
    [InlineData("ftp://127.0.0.1:PORT")]
    [InlineData("")]
    public void A_stored_address_that_is_not_an_API_on_loopback_is_ignored(string address)
    {
        _stored.Listen();
        var port = ((IPEndPoint)_stored.LocalEndPoint!).Port;
        Store(address.Replace("PORT", $"{port}", StringComparison.Ordinal));

        Assert.Equal(UrlOf(_seed), Find());
    }

    /// <summary>A bound socket refuses connections until it listens.</summary>
    private static Socket Reserve()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static string UrlOf(Socket socket) => $"http://{socket.LocalEndPoint}";

    private void Store(string address) => ApiAddressFile.Write(_data, address);

    private string Find(bool hasToken = false) =>
        new LocalNodeFinder(UrlOf(_seed), [Path.Combine(_data, "none"), _data], UrlOf(_member))
            .Find(hasToken, _notes.Add);
}
