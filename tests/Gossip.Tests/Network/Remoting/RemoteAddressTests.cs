using Akka.Actor;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Transport;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Remoting;

/// <summary>The address of a node in Akka.Remote names its key and where it can be
/// dialled.</summary>
public sealed class RemoteAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:7700")]
    [InlineData("node.example:1")]
    [InlineData("[::1]:7700")]
    [InlineData("[fe80::1:2]:65535")]
    [InlineData("[2001:db8::]:9")]
    public void It_leads_back_to_where_the_node_listens_also_out_of_a_path(string listen)
    {
        var address = RemoteAddress.Of(Some.Author(1), listen, 7);
        Assert.Equal(listen, RemoteAddress.ListenAddressOf(address));

        var path = new RootActorPath(address.WithProtocol("akka.gossip")) / "user" / "gossip";
        Assert.True(ActorPath.TryParse(path.ToSerializationFormat(), out var parsed));
        Assert.Equal(address.Host, parsed.Address.Host);
        Assert.Equal(address.Port, parsed.Address.Port);
    }

    [Fact]
    public void Each_key_has_its_own_and_processes_that_nobody_can_dial_too()
    {
        Assert.NotEqual(
            RemoteAddress.Of(Some.Author(1), "a:1", 7), RemoteAddress.Of(Some.Author(2), "a:1", 7));
        Assert.Equal(
            RemoteAddress.Of(Some.Author(1), "a:1", 7), RemoteAddress.Of(Some.Author(1), "a:1", 8));
        Assert.NotEqual(
            RemoteAddress.Of(Some.Author(1), "", 7), RemoteAddress.Of(Some.Author(1), "", 8));
        Assert.Null(RemoteAddress.ListenAddressOf(RemoteAddress.Of(Some.Author(1), "", 7)));
    }

    [Fact]
    public void What_is_no_address_is_refused() =>
        Assert.Throws<TransportException>(() => RemoteAddress.Of(Some.Author(1), "nowhere", 7));
}
