using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class AntiEntropyActorTests : ActorTestKit
{
    private static readonly MachineId Id = new MachineId.AntiEntropy();

    [Fact]
    public async Task Its_timer_starts_a_round_with_a_peer()
    {
        var clocks = ProbeAs(new MachineId.VersionVectors());
        await StartAsync(Id);
        var round = ExpectTimer();
        Router.TellOne(Id, new Signal.Subscribed(SomeLink, Peer, News.Id, true));

        round.Fire();

        Assert.InRange(round.Delay, TimeSpan.Zero, Node.Options.Times.RoundInterval);
        Assert.Equal(SomeLink, clocks.ExpectMsg<Signal.TakeSnapshot>().Link);
    }

    [Fact]
    public async Task A_caller_that_asks_for_a_round_gets_an_answer()
    {
        await StartAsync(Id);

        Assert.Empty(await Calls.SyncAsync(null, null, default).WaitAsync(Patience));
    }

    [Fact]
    public async Task After_a_restart_it_still_passes_over_a_peer_in_quarantine()
    {
        await StartAsync(Id);
        Outputs.Facts.Restrictions = Signal.PeerRestrictions.None with { Quarantined = [Peer] };
        await RestartAsync(Id);
        var clocks = ProbeAs(new MachineId.VersionVectors());
        ExpectTimer(); // The first round of each of the two generations.
        ExpectTimer();

        Router.TellOne(Id, new Signal.Subscribed(SomeLink, Peer, News.Id, true));
        Router.TellOne(Id, new Signal.Subscribed(new(2), Some.Author(3), News.Id, true));
        ExpectTimer(Node.Options.Times.HeadsInterval).Fire();

        Assert.Equal(new(2), clocks.ExpectMsg<Signal.TakeSnapshot>().Link);
    }
}
