using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Counts what a retry of dead letters asks of the store.</summary>
[Row("G55")]
public sealed class DeadLetterCostTests
{
    [Fact]
    public async Task A_retry_reads_an_entry_once_for_all_of_its_dead_letters()
    {
        await using var cluster = new Cluster(onDisk: false);
        await using var store = new CountingStore();
        var node = await cluster.StartAsync("a", null, store);
        await MakeAsync(node, "news", letters: 40, perEntry: 20);
        var before = store.Finds;

        var retry = await node.Groups.RetryDeadLettersAsync("news", "invoicing");

        Assert.Equal((40, 2), (retry.SentBack, store.Finds - before));
        var rig = new GroupRig();
        await rig.JoinAsync(node, "a");
        await rig.FinishedAsync(40, node);
        Assert.Equal(40, rig.Messages.Distinct().Count());
    }

    /// <summary>Makes dead letters of messages with ids, and leaves no worker running.</summary>
    internal static async Task MakeAsync(GossipNode node, string topic, int letters, int perEntry)
    {
        foreach (var numbers in GroupRig.Numbers(0, letters).Chunk(perEntry))
        {
            await node.PublishManyAsync(
                topic, numbers.Select(number => number.PadRight(200)),
                new() { MessageId = numbers[0] });
        }

        var rig = new GroupRig(topic)
        {
            Before = (_, _) => throw new PermanentFailureException("It is invalid."),
        };
        await using var worker = await rig.JoinAsync(node, "a");
        await rig.UntilAsync(node, status => status.DeadLetters == letters && status.Lag == 0);
    }

    private sealed class CountingStore() : DelegatingStore(new MemoryStore())
    {
        private int _finds;

        public int Finds => Volatile.Read(ref _finds);

        public override Task<Entry?> FindAsync(EntryId id, CancellationToken stop)
        {
            Interlocked.Increment(ref _finds);
            return base.FindAsync(id, stop);
        }
    }
}
