using System.Collections.Immutable;
using Gossip.Actors.Entities.Checkpoints;
using Gossip.Actors.Entities.Runtime;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>What replicated entities need of their node, beside its public operations.</summary>
public sealed partial class GossipNode
{
    /// <summary>The last fault of an entity's class since the start; health is degraded then.
    /// </summary>
    public string? EntityFault { get; internal set; }

    internal CheckpointKeeper Checkpoints { get; }

    internal IEntryStore Store => _node.Store;

    internal IEnumerable<TopicName> OwnedTopics =>
        _node.Topics.Carried.Select(topic => topic.Name).Where(name => !name.IsPublic);

    /// <summary>A class is named like the topic actor that runs it.</summary>
    /// <exception cref="GossipException">actor-name.</exception>
    internal static void CheckEntityType(string type) => TopicActorNames.Check(type);

    /// <summary>A topic with an owner is not found by its name: it must be carried.</summary>
    internal Task JoinByNameAsync(TopicName topic, CancellationToken stop) =>
        JoinAsync(topic.IsPublic ? topic : new TopicRef(IdOf(topic), topic), stop);

    /// <inheritdoc cref="ErasureWatchers.Watch"/>
    internal ErasureWatchers.Watcher WatchErasures(TopicName topic, Action wake) =>
        _node.Outputs.Erasures.Watch(topic, wake);

    /// <summary>Reads the topic's store, and reports its faults as those of the node.</summary>
    internal Task ReadStoreAsync(TopicName topic, Func<IEntryStore, TopicId, Task> read) =>
        _node.Storage.DoAsync(store => read(store, IdOf(topic)));

    internal Task<DeliveryHistory> HistoryAsync(TopicName topic, CancellationToken stop) =>
        _node.Storage.AskAsync(store => store.HistoryAsync(IdOf(topic), stop));

    /// <summary>
    /// Whether old entries of a topic were removed by retention, here or before it came here.
    /// </summary>
    internal async Task<bool> HasForgottenAsync(TopicName topic, CancellationToken stop) =>
        (await HistoryAsync(topic, stop).ConfigureAwait(false)).Forgotten > 0
        || RowsOf(topic).Any(row => row.Holdings.Floor > 1);

    internal CheckpointView CheckpointViewOf(TopicName topic) => new(
        IdOf(topic), PolicyOf(topic), DeliveryOf(topic),
        _node.Outputs.Status.Latest<StatusView.Topic>(IdOf(topic)));

    internal StatusView.Delivery? DeliveryOf(TopicName topic) =>
        _node.Outputs.Status.Latest<StatusView.Delivery>(IdOf(topic));

    /// <summary>Runs work that uses <see cref="Store"/>; its errors become a code and advice.
    /// </summary>
    internal Task<T> AskStoreAsync<T>(Func<Task<T>> ask) => _node.Storage.AskAsync(_ => ask());

    /// <inheritdoc cref="RemovalMarks.LacksNoEventsAsync"/>
    internal Task<bool> LacksNoEventsAsync(TopicName topic, string type, CancellationToken stop) =>
        _node.Storage.AskAsync(
            store => RemovalMarks.LacksNoEventsAsync(IdOf(topic), type, store, stop));

    internal Task GovernAsync(TopicName topic, PolicyCommand wish, CancellationToken stop) =>
        _node.TopicAdministration.GovernAsync(topic, wish, stop);

    /// <summary>Publishes payloads of a stored entry, whatever this node's size limits.</summary>
    internal Task RepublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, CancellationToken stop) =>
        _node.Publisher.PublishAsync(IdOf(topic), payloads, new(), stop);

    /// <summary>Whether others are invited to a topic, and none of them is connected.</summary>
    internal bool IsCutOff(TopicName topic) => PolicyOf(topic) is { Invitations.IsEmpty: false }
        && _node.Outputs.Status.Latest<StatusView.Topic>(IdOf(topic))?.Lags is not [_, ..];

    /// <summary>The last position, if a round has found the topic equal with a connected peer's.
    /// </summary>
    internal long? PositionIfCompared(TopicName topic) =>
        _node.Outputs.Status.Latest<StatusView.Topic>(IdOf(topic))?.Lags
            .Any(lag => lag.ComparedAt > 0) is true
            ? _node.Outputs.Watermarks.Of(IdOf(topic))
            : null;

    /// <summary>Completes when <see cref="PolicyOf"/> is as new as the entry at a position.
    /// </summary>
    internal Task PolicyReachesAsync(TopicName topic, long position, CancellationToken stop) =>
        _node.Outputs.Watermarks.WaitBeyondAsync(IdOf(topic), position - 1, stop);

    /// <summary>
    /// Whether a log is of this node's key, or of a key that was rotated to it. A rotation does not
    /// end the logs of earlier incarnations, so the author decides, not the log.
    /// </summary>
    internal bool HasWritten(TopicName topic, LogId log)
    {
        var closures = _node.Outputs.Facts.ClosuresOf(IdOf(topic));
        return log.Author.Equals(Did) || KeySuccession.Follow(log.Author, Successors).Contains(Did);

        IEnumerable<Did> Successors(Did key) => closures
            .Where(closure => closure.Log.Author.Equals(key))
            .Select(closure => closure.Proof.Statement?.Successor).OfType<Did>();
    }

    internal PolicyView? PolicyOf(TopicName topic) =>
        _node.Outputs.Status.Latest<StatusView.Policy>(IdOf(topic))?.Said;

    internal Task SavePositionAsync(TopicName topic, string subscription, long position) =>
        _node.Storage.DoAsync(store => store.WriteReaderAsync(
            IdOf(topic), new(subscription, position), CancellationToken.None));

    /// <summary>See <see cref="RetentionHolds"/>.</summary>
    internal Task HoldAsync(TopicName topic, string type, long position) =>
        SavePositionAsync(topic, RetentionHolds.Prefix + type, position);

    /// <inheritdoc cref="RetentionHolds.Release"/>
    internal void Release(TopicName topic, string type, Func<LogId, long> headOf) =>
        _node.Outputs.Holds.Release(IdOf(topic), type, headOf);

    /// <inheritdoc cref="RetentionHolds.WithoutClass"/>
    internal IEnumerable<string> HoldsWithoutClass(TopicName topic) =>
        _node.Outputs.Holds.WithoutClass(IdOf(topic));

    /// <summary>
    /// Waits until peers hold the entry at a position. Returns false if that cannot be known,
    /// because another node wrote the entry or it is gone.
    /// </summary>
    /// <exception cref="AcknowledgementException">At the deadline there are too few.</exception>
    internal async Task<bool> TryWaitForPeersAsync(
        TopicName topic, long position, int payload, Acks acks, CancellationToken stop)
    {
        var id = IdOf(topic);
        var page = await _node.Storage
            .AskAsync(store => store.ReadDeliveredAsync(id, position - 1, 1, PageBytes, stop))
            .ConfigureAwait(false);
        if (page is not [var found] || found.Position != position
            || !found.Entry.Header.Log.Author.Equals(Did))
        {
            return false;
        }

        ImmutableArray<Receipt> stored = [new(found.Entry.Id, found.Entry.Dot, payload, position)];
        await _node.Outputs.ReplicationAcks
            .HoldAsync(id, Task.FromResult(stored), new() { Acks = acks }, stop)
            .ConfigureAwait(false);
        return true;
    }

    private IEnumerable<LogDigest> RowsOf(TopicName topic) =>
        _node.Outputs.Status.Latest<StatusView.Topic>(IdOf(topic))?.Rows.Values ?? [];
}
