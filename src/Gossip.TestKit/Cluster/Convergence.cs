using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Cluster;

/// <summary>
/// Finds what the nodes of a test cluster still lack. It reads their stores, because the status of
/// a node may not yet include a publish that has completed.
/// </summary>
internal static class Convergence
{
    /// <summary>Returns a sentence for each node and each actor that lags.</summary>
    public static async Task<List<string>> FindMissingAsync(TestNode[] nodes, TestNetwork network)
    {
        var copies = await ReadAsync(nodes).ConfigureAwait(false);
        List<string> missing = [];
        foreach (var topic in copies.GroupBy(copy => copy.Topic.Id))
        {
            var all = topic.SelectMany(copy => copy.Entries).Select(delivered => delivered.Entry)
                .DistinctBy(entry => entry.Id).ToArray();
            missing.AddRange(
                from copy in topic
                where copy.Entries.Length < all.Length
                let lacking = all.ExceptBy(copy.Entries.Select(d => d.Entry.Id), entry => entry.Id)
                select $"Node {copy.Node.Index} lacks {lacking.Sum(entry => entry.PayloadCount)} "
                    + $"of {all.Sum(entry => entry.PayloadCount)} messages of topic "
                    + $"'{copy.Topic.Name}'.{network.DescribePartition(copy.Node.Index)}");
        }

        missing.AddRange(
            from copy in copies
            from actor in copy.Node.Node.Actors()
            where actor.Topic == copy.Topic.Name
                && (actor.State != TopicActorState.Running || actor.Position < copy.Position)
            select Describe(copy.Node, actor));

        // An actor may have published between the reading of the stores and that of its status.
        if (missing.Count == 0
            && !(await ReadAsync(nodes).ConfigureAwait(false)).Select(copy => copy.Position)
                .SequenceEqual(copies.Select(copy => copy.Position)))
        {
            missing.Add("Messages are still being published.");
        }

        return missing;
    }

    public static async Task<bool> HasAsync(TestNode node, PublishReceipt receipt) =>
        (await ReadAsync([node]).ConfigureAwait(false))
        .SelectMany(copy => copy.Entries)
        .Any(delivered => delivered.Entry.Id == MessageOrigin.EntryOf(receipt.Id));

    public static string Describe(TestNode node, TopicActorStatus actor) =>
        $"The actor '{actor.Name}' on node {node.Index} is "
        + $"{actor.State.ToString().ToLowerInvariant()} at position {actor.Position} of "
        + $"{actor.Position + actor.Lag} in topic '{actor.Topic}'."
        + (actor.LastError is { } error ? $" Its last error was {error.TrimEnd('.')}." : "");

    private static async Task<List<TopicCopy>> ReadAsync(TestNode[] nodes)
    {
        List<TopicCopy> copies = [];
        foreach (var node in nodes)
        {
            foreach (var topic in await node.Store.TopicsAsync(default).ConfigureAwait(false))
            {
                copies.Add(new(node, topic, await node.Store
                    .ReadDeliveredAsync(topic.Id, 0, int.MaxValue, int.MaxValue, default)
                    .ConfigureAwait(false)));
            }
        }

        return copies;
    }

    /// <summary>The entries that one node has delivered in one topic.</summary>
    private sealed record TopicCopy(
        TestNode Node, TopicRef Topic, ImmutableArray<DeliveredEntry> Entries)
    {
        public long Position => Entries.IsEmpty ? 0 : Entries[^1].Position;
    }
}
