using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class PeerExchangeActorTests : ActorTestKit
{
    private static readonly MachineId Id = new MachineId.PeerExchange();

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-peers-");

    public PeerExchangeActorTests() =>
        Parts = Parts with { KnownPeers = new(_directory.FullName) };

    [Fact]
    public async Task Its_timer_saves_the_addresses_that_a_peer_sent_and_a_restart_loads_them()
    {
        using var keys = P256Signer.Generate();
        var record = PeerRecord.Sign(
            new(keys.Self, 1, "test", "10.0.0.2:7000"), keys, Node.Now.UnixMilliseconds);
        var session = ProbeAs(new MachineId.Session(SomeLink));
        await StartAsync(Id);
        Router.TellOne(
            Id, new Signal.PeerUp(SomeLink, new(Peer, 1, "", null) { ExchangesPeers = true }));
        Assert.IsType<GossipMessage.PeersRequest>(session.ExpectMsg<Signal.Send>().Message);
        Router.Tell(new Signal.Received(
            SomeLink, Peer, new GossipMessage.PeersResponse(1, 0, [record]), Bytes: 100));

        // It saves after an interval in which it has learned nothing new.
        ExpectTimer().Fire();
        ExpectTimer().Fire();
        ExpectTimer();
        await RestartAsync(Id);

        var book = ProbeAs(new MachineId.PeerBook());
        Router.TellOne(Id, new Signal.ResendState());
        Assert.Equal(keys.Self, Assert.Single(Next<Signal.PeersKnown>(book).Peers).Did);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _directory.Delete(recursive: true);
    }
}
