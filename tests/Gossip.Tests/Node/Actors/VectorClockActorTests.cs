using Gossip.Actors.Protocol;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class VectorClockActorTests : ActorTestKit
{
    private static readonly MachineId Id = new MachineId.VersionVectors();

    private LogDigest OwnLog =>
        new(new(Node.Self.Did, 1, InvitationId.None), new(1, 3, IntervalSet.Empty), 7, null, 9);

    [Fact]
    public async Task Its_timer_tells_a_peer_how_far_a_log_has_come()
    {
        var session = ProbeAs(new MachineId.Session(SomeLink));
        await StartWithPeerAsync();
        Router.Tell(new Signal.Advanced(News.Id, OwnLog));

        ExpectTimer(Node.Options.Times.HeadsInterval).Fire();

        var heads = Assert.IsType<GossipMessage.Heads>(session.ExpectMsg<Signal.Send>().Message);
        Assert.Equal(OwnLog, Assert.Single(heads.Rows));
    }

    [Fact]
    public async Task A_publish_that_waits_for_a_peer_ends_when_the_peer_reports_its_entry()
    {
        await StartWithPeerAsync();
        Router.Tell(new Signal.Advanced(News.Id, OwnLog));
        var held = Outputs.ReplicationAcks.WaitAsync(
            News.Id, new(OwnLog.Log, 3), peers: 1, Patience, Router, default);

        Router.Tell(new Signal.Received(
            SomeLink, Peer, new GossipMessage.Heads(News.Id, [OwnLog]), Bytes: 100));

        Assert.Equal(Peer, Assert.Single(await held));
    }

    [Fact]
    public async Task A_report_that_overtakes_the_own_commit_counts_and_makes_its_peer_preferred()
    {
        await StartWithPeerAsync();
        var topic = ProbeAs(new MachineId.Topic(News.Id));
        var before = OwnLog with { Holdings = new(1, 2, IntervalSet.Empty) };
        Router.Tell(new Signal.Advanced(News.Id, before));

        Router.Tell(new Signal.Received(
            SomeLink, Peer, new GossipMessage.Heads(News.Id, [OwnLog]), Bytes: 100));
        Router.Tell(new Signal.Advanced(News.Id, OwnLog));
        var held = await Outputs.ReplicationAcks.WaitAsync(
            News.Id, new(OwnLog.Log, 3), peers: 1, Patience, Router, default);

        Assert.Equal(Peer, Assert.Single(held));
        var changed = topic.FishForMessage<Signal.FastestPeersChanged>(_ => true, Patience);
        Assert.Equal(Peer, Assert.Single(changed.Peers));
    }

    [Fact]
    public async Task A_publish_that_waits_for_a_peer_tells_that_peer()
    {
        var session = ProbeAs(new MachineId.Session(SomeLink));
        await JoinAsync();
        await StartAsync(Id);
        Router.Tell(new Signal.Subscribed(SomeLink, Peer, News.Id, true));

        _ = Outputs.ReplicationAcks.WaitAsync(
            News.Id, new(OwnLog.Log, 3), peers: 1, Patience, Router, default);

        var heads = Assert.IsType<GossipMessage.Heads>(session.ExpectMsg<Signal.Send>().Message);
        Assert.True(heads.AwaitsHeads);
    }

    [Fact]
    public async Task After_a_restart_it_knows_the_topics_again()
    {
        await StartWithPeerAsync();
        await RestartAsync(Id);
        var rounds = ProbeAs(new MachineId.AntiEntropy());

        Router.Tell(new Signal.TakeSnapshot(SomeLink, new(1, IsOurs: true)));

        Assert.Equal(News.Id, Assert.Single(rounds.ExpectMsg<Signal.SnapshotTaken>().Topics).Topic);
    }

    private async Task StartWithPeerAsync()
    {
        await JoinAsync();
        await StartAsync(Id);
        Router.Tell(new Signal.Subscribed(SomeLink, Peer, News.Id, true) { IsOutbound = true });
    }
}
