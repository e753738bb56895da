using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class ReputationActorTests : ActorTestKit
{
    private static readonly MachineId Id = new MachineId.Reputation();

    [Fact]
    public async Task A_ban_is_stored_and_holds_after_a_restart()
    {
        await BanAsync();

        await RestartAsync(Id);

        var book = ProbeAs(new MachineId.PeerBook());
        Router.TellOne(Id, new Signal.ResendState());
        Assert.Contains(Peer, book.ExpectMsg<Signal.PeerRestrictions>().Barred.Keys);
    }

    [Fact]
    public async Task Its_timer_ends_a_stored_ban_and_removes_it_from_the_store()
    {
        var now = Node.Now.UnixMilliseconds;
        await Store.WriteExclusionAsync(
            new(Peer, DenylistKind.Ban, "a test", now, now + 60_000), default);
        var book = ProbeAs(new MachineId.PeerBook());
        await StartAsync(Id);
        Assert.Contains(Peer, book.ExpectMsg<Signal.PeerRestrictions>().Barred.Keys);

        ExpectTimer().Fire();

        Assert.Empty(book.ExpectMsg<Signal.PeerRestrictions>().Barred);
        Assert.Empty(await Store.ExclusionsAsync(default));
    }

    [Fact]
    public async Task A_ban_that_cannot_be_stored_is_logged_and_applies_nevertheless()
    {
        OnNextCall(nameof(IEntryStore.WriteExclusionAsync), _ =>
            Task.FromException(new StoreException(StoreFault.Full, "It is full.")));

        await BanAsync();

        Assert.Single(Warnings.With("It is full."));
        Assert.Equal(0, Outputs.Status.Counters["restarts"]);
    }

    private async Task BanAsync()
    {
        var rounds = ProbeAs(new MachineId.AntiEntropy());
        await StartAsync(Id);
        for (var i = 0; i < 20; i++)
        {
            Router.Tell(new Signal.Misbehaved(SomeLink, Peer, Misconduct.SignatureWrong, "a test"));
        }

        Next<Signal.PeerRestrictions>(rounds, told => told.Barred.ContainsKey(Peer));
    }
}
