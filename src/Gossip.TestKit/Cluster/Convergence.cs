using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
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
        var missing = FindLacking(copies, network);
        missing.AddRange(network.IsFleet ? FindUnjoined(copies, nodes) : []);
        missing.AddRange(
            from copy in copies
            from actor in copy.Node.Node.Actors()
            where actor.Topic == copy.Topic.Name
                && (actor.State != TopicActorState.Running || actor.Position < copy.Position)
            select Describe(copy.Node, actor));

        return await ConfirmAsync(missing, copies, nodes).ConfigureAwait(false);
    }

    /// <summary>Returns a sentence for everything that keeps a node from being idle.</summary>
    public static async Task<List<string>> FindWorkAsync(TestNode[] nodes, TestNetwork network)
    {
        var copies = await ReadAsync(nodes).ConfigureAwait(false);
        var missing = await FindMissingAsync(nodes, network).ConfigureAwait(false);
        foreach (var node in nodes)
        {
            var work = await node.Node.Idle.FindWorkAsync(default).ConfigureAwait(false);
            missing.AddRange(work.Select(text => $"Node {node.Label}: {text}"));
        }

        return await ConfirmAsync(missing, copies, nodes).ConfigureAwait(false);
    }

    /// <summary>Returns a sentence for each node on which a consumer group is not idle.</summary>
    public static async Task<List<string>> FindUnfinishedAsync(
        TestNode[] nodes, TestNetwork network, string topic, string group)
    {
        // In a fleet, a group belongs to one node, although others have its topic too.
        var consumers = Array.FindAll(nodes, node => network.IsFleet
            ? node.KnowsGroup(topic, group)
            : node.FindTopics(topic).Length > 0);
        if (consumers.Length == 0)
        {
            return network.IsFleet
                ? [$"No running node has a consumer group '{group}' of topic '{topic}'."]
                : [$"No running node has joined the topic '{topic}'."];
        }

        var copies = await ReadAsync(nodes).ConfigureAwait(false);
        var names = consumers.SelectMany(node => node.FindTopics(topic)).ToHashSet();
        var sources = copies.FindAll(copy => names.Contains(copy.Topic.Name));
        var groups = sources.ConvertAll(source => new GroupId(source.Topic.Id, group));
        var letters = copies.Where(
            copy => GroupId.OfDeadLetters(copy.Topic.Name) is { } id && groups.Contains(id));
        var missing = FindLacking([.. sources, .. letters], network);
        foreach (var node in consumers)
        {
            missing.AddRange(await FindUnfinishedAsync(node, topic, group).ConfigureAwait(false));
        }

        foreach (var node in nodes)
        {
            var due = await node.Node.Idle.FindUnpublishedAsync(names.Contains, default)
                .ConfigureAwait(false);
            missing.AddRange(due.Select(text => $"Node {node.Label}: {text}"));
        }

        return await ConfirmAsync(missing, copies, nodes).ConfigureAwait(false);
    }

    /// <summary>Returns a sentence for each topic in which a node's group is not idle.</summary>
    public static async Task<List<string>> FindUnfinishedAsync(
        TestNode node, string topic, string group)
    {
        var (groups, names) = (node.Node.Groups, node.FindTopics(topic));
        List<string> unfinished = names.Length == 0 ? [DescribeUnknown(node, topic, group)] : [];
        foreach (var name in names.Select(name => name.Value))
        {
            if (groups.Find(name, group) is null
                || !await groups.IsIdleAsync(name, group, default).ConfigureAwait(false))
            {
                unfinished.Add(DescribeGroup(node, name, group));
            }
        }

        return unfinished;
    }

    public static string DescribeGroup(TestNode node, string topic, string group) =>
        node.Node.Groups.Find(topic, group) is not { } status
            ? DescribeUnknown(node, topic, group)
            : $"On node {node.Label}, the consumer group '{group}' of topic '{topic}' has a lag of "
                + $"{status.Lag} and " + (status.Workers.Count == 0
                    ? "no worker."
                    : $"these workers: {string.Join(", ", status.Workers.Select(Describe))}.")
                + string.Concat(status.Problems.Select(problem => $" {problem}"));

    public static async Task<bool> HasAsync(TestNode node, PublishReceipt receipt) =>
        (await ReadAsync([node]).ConfigureAwait(false))
        .SelectMany(copy => copy.Entries)
        .Any(delivered => delivered.Entry.Id == MessageOrigin.EntryOf(receipt.Id));

    public static string Describe(TestNode node, TopicActorStatus actor) =>
        $"The actor '{actor.Name}' on node {node.Label} is "
        + $"{actor.State.ToString().ToLowerInvariant()} at position {actor.Position} of "
        + $"{actor.Position + actor.Lag} in topic '{actor.Topic}'."
        + (actor.LastError is { } error ? $" Its last error was {error.TrimEnd('.')}." : "");

    private static string Describe(GroupWorkerStatus worker) => $"{worker.Name} ({worker.State})";

    private static string DescribeUnknown(TestNode node, string topic, string group) =>
        $"Node {node.Label} knows no consumer group '{group}' of topic '{topic}'.";

    /// <summary>A site joins the topics of its hub by itself, but not at once.</summary>
    private static IEnumerable<string> FindUnjoined(List<TopicCopy> copies, TestNode[] nodes) =>
        from copy in copies
        where copy.Node.Index == 0
        from site in nodes
        where site != copy.Node && copy.Admits(site)
            && site.Node.HubTopics.IsAwaited(copy.Topic.Name.Label + FleetTopics.HubSuffix)
        select $"Node {site.Label} has not received the topic '{copy.Topic.Name}'.";

    /// <summary>The nodes of a fleet share only the topics to which the hub admits them.</summary>
    private static IEnumerable<TopicCopy> SharedWithHub(List<TopicCopy> copies) =>
        from hub in copies
        where hub.Node.Index == 0
        from copy in copies
        where copy.Topic.Id == hub.Topic.Id && (copy.Node == hub.Node || hub.Admits(copy.Node))
        select copy;

    private static List<string> FindLacking(List<TopicCopy> copies, TestNetwork network)
    {
        List<string> missing = [];
        var shared = network.IsFleet ? SharedWithHub(copies) : copies;
        foreach (var topic in shared.GroupBy(copy => copy.Topic.Id))
        {
            var all = topic.SelectMany(copy => copy.Entries).Select(delivered => delivered.Entry)
                .DistinctBy(entry => entry.Id).ToArray();
            missing.AddRange(
                from copy in topic
                where copy.Entries.Length < all.Length
                let lacking = all.ExceptBy(copy.Entries.Select(d => d.Entry.Id), entry => entry.Id)
                select $"Node {copy.Node.Label} lacks {lacking.Sum(entry => entry.PayloadCount)} "
                    + $"of {all.Sum(entry => entry.PayloadCount)} messages of topic "
                    + $"'{copy.Topic.Name}'.{network.DescribePartition(copy.Node.Index)}");
        }

        return missing;
    }

    /// <summary>An actor or a handler may have published since the stores were read.</summary>
    private static async Task<List<string>> ConfirmAsync(
        List<string> missing, List<TopicCopy> copies, TestNode[] nodes) =>
        missing.Count == 0
        && !(await ReadAsync(nodes).ConfigureAwait(false)).Select(copy => copy.Position)
            .SequenceEqual(copies.Select(copy => copy.Position))
            ? [IdleWait.StillPublishing]
            : missing;

    private static async Task<List<TopicCopy>> ReadAsync(TestNode[] nodes)
    {
        List<TopicCopy> copies = [];
        foreach (var node in nodes)
        {
            foreach (var topic in await node.Store.TopicsAsync(default).ConfigureAwait(false))
            {
                var store = topic.Name.IsInMemory ? node.Node.RoutedStore : node.Store;
                copies.Add(new(node, topic, await store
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

        public bool Admits(TestNode other) => Node.Node.HubTopics.PolicyOf(Topic.Name) is { } policy
            && policy.Members.Any(member => member.Did == other.Did);
    }
}
