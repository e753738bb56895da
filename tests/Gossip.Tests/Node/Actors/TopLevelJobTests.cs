using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Trust;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>The jobs that start with the actors of a node.</summary>
[Row("G9")]
public sealed class TopLevelJobTests : ActorTestKit
{
    private static readonly Dot Slot = new(Some.Log(2), 5);

    private static StoreException Damage =>
        new(StoreFault.Corrupt, "An entry is damaged.") { Entry = new(News.Id, Slot) };

    [Fact]
    public async Task Read_repair_asks_for_a_damaged_entry_at_each_timer_until_it_is_readable()
    {
        await JoinAsync();
        var topic = ProbeAs(new MachineId.Topic(News.Id));
        _ = NodeActors;
        OnNextCall(
            nameof(IEntryStore.ReadAsync), _ => Task.FromException<ImmutableArray<Entry>>(Damage));

        Parts.Damaged.Add(Damage);

        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal(Slot, Assert.Single(topic.ExpectMsg<Signal.Refetch>().Damaged));
            Assert.NotNull(Parts.Damaged.Fault);
            ExpectTimer(Node.Options.Times.RoundInterval).Fire();
        }

        await AwaitAssertAsync(() => Assert.Null(Parts.Damaged.Fault));
    }

    [Fact]
    public async Task The_trust_graph_is_read_again_after_an_unexpected_exception()
    {
        await Store.JoinAsync(SystemTopic.Trust, null, default);
        OnNextCall(nameof(IEntryStore.HistoryAsync), _ => throw new FormatException("It broke."));
        _ = NodeActors;

        Parts.Jobs.Start(Trust.GraphJob);
        await Trust.OnStartedAsync(SystemTopic.Trust);
        var scores = Trust.Source.ReachingAsync(Peer, Score.Of(0.5), default).AsTask();
        ExpectTimer(Node.Options.Times.ActorRetry).Fire();

        Assert.DoesNotContain(await scores.WaitAsync(Patience), s => !s.Subject.Equals(Peer));
        Assert.Contains("trust-graph", Assert.Single(Warnings.With("It broke.")));
    }
}
