using System.Net;
using System.Net.WebSockets;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Transport;

[Slow]
public sealed class WebSocketTransportTests : TransportTestBase
{
    protected override string Free => "127.0.0.1:0";

    protected override ITransport Transport(P256Signer keys, GossipTimeoutOptions? times = null) =>
        new TcpTransport(keys, times ?? Times, Sizes, TimeProvider.System) { UsesWebSocket = true };

    [Fact]
    public async Task A_page_in_a_browser_is_refused()
    {
        await using var listener = await Transport(Other).ListenAsync(Free, Stop);
        using var page = new ClientWebSocket();
        (page.Options.CollectHttpResponseDetails, page.Options.Proxy) = (true, null);
        page.Options.SetRequestHeader("Origin", "https://example.org");

        await Assert.ThrowsAsync<WebSocketException>(
            () => page.ConnectAsync(new($"ws://{listener.Address}/gossip"), Stop));
        Assert.Equal(HttpStatusCode.BadRequest, page.HttpStatusCode);
    }

    [Fact]
    public void Loopback_makes_nobody_a_member_since_a_proxy_may_stand_there()
    {
        var members = Membership.Of(new() { Transport = TransportKind.WebSocket });
        Assert.False(members.Rules.TrustsLoopback);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_with_the_other_transport_is_told_so(bool listensOnTcp)
    {
        ITransport tcp = new TcpTransport(One, Times, Sizes, TimeProvider.System);
        var (server, client) = listensOnTcp ? (tcp, Transport(Other)) : (Transport(Other), tcp);
        await using var listener = await server.ListenAsync(Free, Stop);

        var failure = await Assert.ThrowsAsync<TransportException>(
            () => client.DialAsync(listener.Address, Stop));
        Assert.Matches("gossip.transport|version and transport", failure.Message);
    }
}
