using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage.Routing;

namespace Gossip.Simulation;

/// <content>What a user of the node would do and see.</content>
internal sealed partial class SimulatedNode
{
    /// <summary>Publishes, and lets time pass until it is durable.</summary>
    public Receipt PublishAndWait(string topic, params byte[][] payloads) =>
        PublishAndWait(topic, null, payloads);

    public Receipt PublishAndWait(string topic, PublishKey? key, params byte[][] payloads)
    {
        var call = Publish(topic, key, payloads);
        var isDone = _cluster.RunUntil(
            TimeSpan.FromMinutes(1),
            () => Record.Receipts.ContainsKey(call) || Record.Failed.Contains(call));
        Broken.Unless(isDone, $"node {Number} did not acknowledge within a minute");
        Broken.Unless(
            Record.Receipts.ContainsKey(call), $"node {Number} could not publish");
        return Record.Receipts[call][0];
    }

    public Entry? Find(EntryId id) => Done(Disk.Store.FindAsync(id, default));

    /// <summary>Some peer is up and carries a topic too.</summary>
    public bool IsConnected => Record.Subscribers.Count > 0;

    /// <summary>
    /// What the store alone says: two nodes that hold the same have the same root.
    /// </summary>
    public Hash RootOf(TopicRef topic) =>
        LogDigest.Root(new TopicState(Load(topic)).Durable.Values);

    /// <summary>Who may do what, as far as this node's store knows.</summary>
    internal Permissions RightsIn(TopicRef topic) => new TopicState(Load(topic)).Permissions;

    public Hash RootOf(string topic) => RootOf(TopicRef.Public(new(topic)));

    public TopicRecord Load(TopicRef topic) =>
        Done(RoutedStore.PartOf(Disk.Routed, topic.Id)
            .LoadAsync(topic, Disk.GenerationOf(topic.Id), default));

    public TopicRecord Load(string topic) => Load(TopicRef.Public(new(topic)));

    /// <summary>What a reader of this node sees now: without what a closure took out.</summary>
    public IReadOnlyList<Entry> Delivered(TopicRef topic) =>
    [
        .. Done(Disk.Store.ReadDeliveredAsync(
            topic.Id, 0, int.MaxValue, int.MaxValue, default))
            .Select(d => d.Entry),
    ];

    public IReadOnlyList<Entry> Delivered(string topic) =>
        Delivered(TopicRef.Public(new(topic)));
}
