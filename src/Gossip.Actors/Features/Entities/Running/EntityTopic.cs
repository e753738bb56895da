using System.Collections.Immutable;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// One topic as replicated entities use it, beyond the node's public operations: its policy, what
/// is delivered and removed, and what retention must keep.
/// </summary>
internal sealed class EntityTopic(
    TopicRef topic, Did self, StoreAccess storage, NodeOutputs outputs, Publisher publisher,
    PeerWait peers, TopicAdministration administration, TopicConditions conditions,
    OtherSeats? seats)
{
    private readonly TopicId _id = topic.Id;
    private Successions? _successions;

    public TopicId Id => _id;

    public IEntryStore Store => storage.Store;

    /// <summary>Null without a shared database.</summary>
    public SharedStore? SharedStore => seats?.Store;

    public SeatView? Seats => seats?.View;

    /// <summary>The last position that readers can see.</summary>
    public long Newest => outputs.Watermarks.Of(_id);

    public PolicyView? Policy => outputs.Facts.Policies.Of(_id);

    public StatusView.Delivery? Delivery => outputs.Facts.DeliveryOf(_id);

    public CheckpointView CheckpointView =>
        new(_id, Policy, Delivery, outputs.Facts.HoldingsOf(_id));

    /// <summary>Whether entries that this node lacks are on their way.</summary>
    public bool IsCatchingUp => conditions.Check(_id)
        is { IsIncomplete: true } or { IsSyncing: true } or { Cause: FitnessCause.Lagging };

    /// <summary>Whether others are invited to the topic, and none of them is connected.</summary>
    public bool IsCutOff =>
        Policy is { Invitations.IsEmpty: false } && outputs.Facts.ComparisonsOf(_id).IsEmpty;

    /// <summary>The last position, if a round has found the topic equal with a connected peer's.
    /// </summary>
    public long? PositionIfCompared =>
        outputs.Facts.ComparisonsOf(_id).Any(lag => lag.ComparedAt > 0)
            ? outputs.Watermarks.Of(_id)
            : null;

    /// <inheritdoc cref="RetentionHolds.WithoutClass"/>
    public IEnumerable<string> HoldsWithoutClass => outputs.Holds.WithoutClass(_id);

    /// <inheritdoc cref="ErasureWatchers.Watch"/>
    public ErasureWatchers.Watcher WatchErasures(Action wake) =>
        outputs.Erasures.Watch(topic.Name, wake);

    /// <summary>Reads the topic's store, and reports its faults as those of the node.</summary>
    public Task ReadStoreAsync(Func<IEntryStore, TopicId, Task> read) =>
        storage.DoAsync(store => read(store, _id));

    /// <summary>Runs work that uses <see cref="Store"/>; its errors become a code and advice.
    /// </summary>
    public Task<T> AskStoreAsync<T>(Func<Task<T>> ask) => storage.AskAsync(_ => ask());

    /// <summary>
    /// Finds the entry that an erasure names, by its slot. Any writer can name unknown ids, and
    /// the search for such an id takes longer the more entries the store has.
    /// </summary>
    public async Task<Entry?> FindTargetAsync(Erasure erasure, CancellationToken stop)
    {
        var (log, seq) = erasure.Dot;
        var found = await storage
            .AskAsync(store => store.ReadAsync(_id, log, new(seq, seq), 1, int.MaxValue, stop))
            .ConfigureAwait(false);
        return found.FirstOrDefault(entry => entry.Id == erasure.Entry);
    }

    /// <summary>Finds the whole id of a change's entry, of which the index has only the start.
    /// </summary>
    public async Task<EntryId?> FindIdAsync(EntityChange change)
    {
        var log = outputs.Facts.HoldingsOf(_id)?.Table.Values.Select(row => row.Log)
            .FirstOrDefault(log => EventId.LogOf(log) == change.Log);
        var found = log is null ? [] : await storage.AskAsync(store => store
            .ReadAsync(_id, log, new(change.Seq, change.Seq), 1, int.MaxValue, default))
            .ConfigureAwait(false);
        return found.FirstOrDefault()?.Id;
    }

    public Task<DeliveryHistory> HistoryAsync(CancellationToken stop) =>
        storage.AskAsync(store => store.HistoryAsync(_id, stop));

    /// <summary>
    /// Whether old entries of the topic were removed by retention, here or before it came here.
    /// </summary>
    public async Task<bool> HasForgottenAsync(CancellationToken stop) =>
        (await HistoryAsync(stop).ConfigureAwait(false)).Forgotten > 0
        || outputs.Facts.HoldingsOf(_id)?.Table.Values.Any(row => row.Holdings.Floor > 1) is true;

    /// <inheritdoc cref="RemovalMarks.LacksNoEventsAsync"/>
    public Task<bool> LacksNoEventsAsync(string type, CancellationToken stop) =>
        storage.AskAsync(store => RemovalMarks.LacksNoEventsAsync(_id, type, store, stop));

    public Task GovernAsync(PolicyCommand wish, CancellationToken stop) =>
        administration.GovernAsync(topic.Name, wish, stop);

    /// <summary>Publishes payloads of a stored entry, whatever this node's size limits.</summary>
    public Task RepublishAsync(ImmutableArray<Payload> payloads, CancellationToken stop) =>
        publisher.PublishAsync(_id, payloads, new(), stop);

    /// <summary>Completes when <see cref="Policy"/> is as new as the entry at a position.</summary>
    public Task PolicyReachesAsync(long position, CancellationToken stop) =>
        outputs.Watermarks.WaitBeyondAsync(_id, position - 1, stop);

    /// <summary>
    /// Whether a log is of this node's key, or of a key that was rotated to it. A rotation does not
    /// end the logs of earlier incarnations, so the author decides, not the log.
    /// </summary>
    public bool HasWritten(LogId log)
    {
        var closures = outputs.Facts.ClosuresOf(_id);
        var known = _successions;
        if (known is null || known.Closures != closures)
        {
            _successions = known = new(closures);
        }

        return log.Author.Equals(self)
            || KeySuccession.Follow(log.Author, key => known.Successors[key]).Contains(self);
    }

    public Task SavePositionAsync(string subscription, long position) => storage.DoAsync(
        store => store.WriteReaderAsync(_id, new(subscription, position), CancellationToken.None));

    /// <summary>See <see cref="RetentionHolds"/>.</summary>
    public Task HoldAsync(string type, long position) =>
        SavePositionAsync(RetentionHolds.Prefix + type, position);

    /// <inheritdoc cref="RetentionHolds.Release"/>
    public void Release(string type, Func<LogId, long> headOf) =>
        outputs.Holds.Release(_id, type, headOf);

    /// <summary>
    /// Waits until peers hold the entry at a position. Returns false if that cannot be known,
    /// because another node wrote the entry or it is gone.
    /// </summary>
    /// <exception cref="AcknowledgementException">At the deadline there are too few.</exception>
    public async Task<bool> TryWaitForPeersAsync(
        long position, int payload, Acks acks, CancellationToken stop)
    {
        var entry = await new TopicReader(storage, outputs.Watermarks, _id)
            .FindAsync(position, stop)
            .ConfigureAwait(false);
        if (entry is null || !entry.Header.Log.Author.Equals(self))
        {
            return false;
        }

        ImmutableArray<Receipt> stored = [new(entry.Id, entry.Dot, payload, position)];
        await peers.WaitAsync(_id, stored, new() { Acks = acks }, stop).ConfigureAwait(false);
        return true;
    }

    /// <summary>The key rotations among closures, which are not searched for each entry.</summary>
    private sealed record Successions(ImmutableArray<LogClosure> Closures)
    {
        public ILookup<Did, Did> Successors { get; } = Closures
            .Where(closure => closure.Proof.Statement is not null)
            .ToLookup(closure => closure.Log.Author, closure => closure.Proof.Statement!.Successor);
    }
}
