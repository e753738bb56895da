using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// The base class of a store that wraps another one, for example to measure, delay or fail its
/// calls. It forwards every call, and the node keeps all features of the inner store, such as
/// message ids and the stored progress of consumer groups.
/// </summary>
/// <remarks>
/// Every commit and every read of entries goes through the wrapper. For the additional features of
/// a built-in store, the node calls that store directly, also in place of
/// <see cref="FindKeyAsync"/>, <see cref="SurveyAsync"/> and <see cref="FollowClockAsync"/>. A
/// wrapper must therefore store entries unchanged, and all of them in the inner store.
/// </remarks>
public abstract class DelegatingStore : IEntryStore, StoreFeatures.ISource
{
    private readonly StoreFeatures _features;

    protected DelegatingStore(IEntryStore inner)
    {
        ArgumentNullException.ThrowIfNull(inner);
        Inner = inner;
        _features = StoreFeatures.Of(inner);
    }

    public virtual string Description => Inner.Description;

    public virtual string? Fault => Inner.Fault;

    StoreFeatures StoreFeatures.ISource.Features => _features;

    /// <summary>The store to which all calls are forwarded.</summary>
    protected IEntryStore Inner { get; }

    public virtual Task TryWriteAsync(CancellationToken stop) =>
        Inner.TryWriteAsync(stop);

    public virtual Task<ImmutableArray<TopicRef>> TopicsAsync(CancellationToken stop) =>
        Inner.TopicsAsync(stop);

    public virtual Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop) =>
        Inner.JoinAsync(topic, first, stop);

    public virtual Task<TopicRecord> LoadAsync(
        TopicRef topic, long generation, CancellationToken stop) =>
        Inner.LoadAsync(topic, generation, stop);

    public virtual Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop) =>
        Inner.CommitAsync(commit, generation, stop);

    public virtual Task<ImmutableArray<Entry>> ReadAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) =>
        Inner.ReadAsync(topic, log, slots, entriesMax, bytesMax, stop);

    public virtual Task RestoreAsync(Entry entry, CancellationToken stop) =>
        Inner.RestoreAsync(entry, stop);

    public virtual Task<ImmutableArray<SignedHeader>> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        Inner.ReadHeadersAsync(topic, log, slots, max, stop);

    public virtual Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
        TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop) =>
        Inner.ReadDeliveredAsync(topic, after, entriesMax, bytesMax, stop);

    public virtual Task<ImmutableArray<ErasureSlot>> LookUpErasuresAsync(
        TopicId topic, ImmutableArray<Dot> slots, CancellationToken stop) =>
        Inner.LookUpErasuresAsync(topic, slots, stop);

    public virtual Task<ImmutableArray<LogId>> ErasedLogsAsync(
        TopicId topic, CancellationToken stop) =>
        Inner.ErasedLogsAsync(topic, stop);

    public virtual Task<ImmutableArray<Erasure>> ReadErasuresAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        Inner.ReadErasuresAsync(topic, log, slots, max, stop);

    public virtual Task<ImmutableArray<Entry>> ReadTombstonesAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) =>
        Inner.ReadTombstonesAsync(topic, log, slots, entriesMax, bytesMax, stop);

    public virtual Task<SignedHeader?> FindDeletedHeadAsync(
        TopicId topic, Dot dot, CancellationToken stop) =>
        Inner.FindDeletedHeadAsync(topic, dot, stop);

    public virtual Task<Entry?> FindAsync(EntryId id, CancellationToken stop) =>
        Inner.FindAsync(id, stop);

    public virtual Task<ImmutableArray<StoredEntry>> LocateAsync(
        EntryId first, EntryId last, int max, CancellationToken stop) =>
        Inner.LocateAsync(first, last, max, stop);

    public virtual Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, CancellationToken stop) =>
        Inner.FindKeyAsync(topic, key, stop);

    public virtual Task ExpireKeysAsync(long before, CancellationToken stop) =>
        Inner.ExpireKeysAsync(before, stop);

    public virtual Task<long> CountAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop) =>
        Inner.CountAsync(topic, log, slots, stop);

    public virtual Task<ImmutableArray<Segment>> SurveyAsync(
        TopicId topic, CancellationToken stop) =>
        Inner.SurveyAsync(topic, stop);

    public virtual Task<TimeSpan> FollowClockAsync(
        long now, TimeSpan passedMax, CancellationToken stop) =>
        Inner.FollowClockAsync(now, passedMax, stop);

    public virtual Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop) =>
        Inner.StatisticsAsync(topic, stop);

    public virtual Task<ImmutableArray<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) =>
        Inner.ReadersAsync(topic, stop);

    public virtual Task<ConsumerOffset?> FindReaderAsync(
        TopicId topic, string name, CancellationToken stop) =>
        Inner.FindReaderAsync(topic, name, stop);

    public virtual Task<long> CountAfterAsync(
        TopicId topic, long position, CancellationToken stop) =>
        Inner.CountAfterAsync(topic, position, stop);

    public virtual Task<DeliveryHistory> HistoryAsync(TopicId topic, CancellationToken stop) =>
        Inner.HistoryAsync(topic, stop);

    public virtual Task WriteReaderAsync(
        TopicId topic, ConsumerOffset reader, CancellationToken stop) =>
        Inner.WriteReaderAsync(topic, reader, stop);

    public virtual Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Inner.RemoveReaderAsync(topic, name, stop);

    public virtual Task<ImmutableArray<DenylistEntry>> ExclusionsAsync(CancellationToken stop) =>
        Inner.ExclusionsAsync(stop);

    public virtual Task WriteExclusionAsync(DenylistEntry entry, CancellationToken stop) =>
        Inner.WriteExclusionAsync(entry, stop);

    public virtual Task RemoveExclusionAsync(Did did, DenylistKind kind, CancellationToken stop) =>
        Inner.RemoveExclusionAsync(did, kind, stop);

    /// <summary>Disposes of the inner store.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Inner.DisposeAsync();
    }
}
