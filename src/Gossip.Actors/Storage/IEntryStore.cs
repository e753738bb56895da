using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Storage;

/// <summary>
/// Durable store of one node's topics, logs and entries. A write is atomic, and durable when its
/// task completes. Reads may run beside the writer and see committed data only. All members may be
/// called from any thread. Every implementation passes StoreContract. To wrap another store and
/// keep its features, derive from <see cref="DelegatingStore"/>.
/// </summary>
public interface IEntryStore : IConsumerStore, IDenylistStore, IAsyncDisposable
{
    /// <summary>Description for people, for example the store's file and library version.</summary>
    string Description { get; }

    /// <summary>The problem and what to do about it; null while writes can succeed.</summary>
    string? Fault { get; }

    /// <summary>Commits a meaningless value, to test whether writes can succeed now.</summary>
    /// <exception cref="StoreException">Writes fail, and why.</exception>
    Task TryWriteAsync(CancellationToken stop);

    /// <summary>The topics this node carries, by name order.</summary>
    Task<ImmutableArray<TopicRef>> TopicsAsync(CancellationToken stop);

    /// <summary>
    /// Adds a topic that this node carries; does nothing when it already does. A topic that this
    /// node creates is stored with its first entry, or not at all.
    /// </summary>
    /// <exception cref="StoreException">Named: another topic has this name here.</exception>
    Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop);

    /// <summary>
    /// Reads the state from which a topic's state machine starts, after every earlier commit has
    /// ended; commits of lower generations are refused from then on. The time needed grows with the
    /// number of logs, out-of-order entries and tombstones, not of all entries.
    /// </summary>
    Task<TopicRecord> LoadAsync(TopicRef topic, long generation, CancellationToken stop);

    /// <summary>
    /// Commits all of the batch, or none. Batches that wait at the same time share a transaction.
    /// </summary>
    /// <exception cref="StoreException">Rolled back, or the outcome is unknown.</exception>
    Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop);

    /// <summary>
    /// Entries of one log in these slots in seq order, at most this many and, after the first, this
    /// many bytes. Slots that are not held are skipped.
    /// </summary>
    Task<ImmutableArray<Entry>> ReadAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop);

    /// <summary>
    /// Writes a verified copy over an entry that a read found damaged; does nothing when another
    /// entry, or none, is in its slot. A store that names no damaged entries is never asked.
    /// </summary>
    Task RestoreAsync(Entry entry, CancellationToken stop) => Task.CompletedTask;

    /// <summary>Reads headers only, otherwise like <see cref="ReadAsync"/>.</summary>
    Task<ImmutableArray<SignedHeader>> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop);

    /// <summary>
    /// Entries in this node's order of delivery, after this position; at most this many and, after
    /// the first, this many bytes. Entries past a closure are left out; the entry after removed
    /// ones says how many are missing.
    /// </summary>
    Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
        TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop);

    /// <summary>
    /// Looks up the entries and tombstones in these slots. The default, for a store that keeps no
    /// tombstones, finds the entries only: such a store erases, but repairs no peer.
    /// </summary>
    async Task<ImmutableArray<ErasureSlot>> LookUpErasuresAsync(
        TopicId topic, ImmutableArray<Dot> slots, CancellationToken stop)
    {
        var found = ImmutableArray.CreateBuilder<ErasureSlot>();
        foreach (var dot in slots)
        {
            var held = await ReadAsync(topic, dot.Log, new(dot.Seq, dot.Seq), 1, 1, stop)
                .ConfigureAwait(false);
            found.Add(ErasureSlot.Of(dot, held.FirstOrDefault()));
        }

        return found.DrainToImmutable();
    }

    /// <summary>The logs that have tombstones, in no order.</summary>
    Task<ImmutableArray<LogId>> ErasedLogsAsync(TopicId topic, CancellationToken stop) =>
        Task.FromResult(ImmutableArray<LogId>.Empty);

    /// <summary>The erasures in the tombstones of these slots, in seq order.</summary>
    Task<ImmutableArray<Erasure>> ReadErasuresAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        Task.FromResult(ImmutableArray<Erasure>.Empty);

    /// <summary>Reads tombstones, otherwise like <see cref="ReadAsync"/>.</summary>
    Task<ImmutableArray<Entry>> ReadTombstonesAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) => Task.FromResult(ImmutableArray<Entry>.Empty);

    /// <summary>
    /// Finds the header that was kept when a floor rose above the head of its log, or that a commit
    /// brought; null if this slot has none. A store that reports no <see cref="Segment.IdleFloor"/>
    /// need not keep any.
    /// </summary>
    Task<SignedHeader?> FindDeletedHeadAsync(TopicId topic, Dot dot, CancellationToken stop) =>
        Task.FromResult<SignedHeader?>(null);

    /// <summary>Finds an entry by its id, delivered or not; null when it is not held.</summary>
    Task<Entry?> FindAsync(EntryId id, CancellationToken stop);

    /// <summary>
    /// Where the entries lie whose ids are from the first to the last of these, by id; at most this
    /// many.
    /// </summary>
    Task<ImmutableArray<StoredEntry>> LocateAsync(
        EntryId first, EntryId last, int max, CancellationToken stop);

    /// <summary>
    /// Finds the publish under this key, as committed with its batch; null when there is none.
    /// </summary>
    Task<StoredPublish?> FindKeyAsync(TopicId topic, PublishKey key, CancellationToken stop);

    /// <summary>
    /// Deletes the keys that have a <see cref="StoredPublish.Content"/> and were committed before
    /// this time, in Unix milliseconds. The default implementation keeps all keys.
    /// </summary>
    Task ExpireKeysAsync(long before, CancellationToken stop) => Task.CompletedTask;

    /// <summary>Counts the entries of one log in these slots, disputed or not.</summary>
    Task<long> CountAsync(TopicId topic, LogId log, SeqRange slots, CancellationToken stop);

    /// <summary>Reads the sizes of segments, which retention removes as a whole.</summary>
    Task<ImmutableArray<Segment>> SurveyAsync(TopicId topic, CancellationToken stop);

    /// <summary>
    /// Records the wall clock. When it shows an earlier time than before, or is ahead by more than
    /// may have passed, it was set. Arrival times then move with it, so that a wrong clock lets no
    /// entry expire.
    /// </summary>
    /// <returns>How far the clock was set; zero when it was not.</returns>
    Task<TimeSpan> FollowClockAsync(long now, TimeSpan passedMax, CancellationToken stop);

    Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop);
}

/// <summary>
/// Place of a stored entry: its position in the order of delivery, 0 while it has none, and when it
/// arrived, in Unix milliseconds.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredEntry(
    TopicId Topic, EntryId Id, Dot Dot, long Position, long ArrivedAt);

/// <summary>
/// Statistics of a topic's undisputed entries; times are the authors', in Unix milliseconds, 0 for
/// none.
/// </summary>
public sealed record StoreStatistics(
    long Entries, long Payloads, long Bytes, int Logs, long Oldest, long Newest);
