using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Routing;

/// <summary>
/// The store as a running node sees it. Each memory topic has a <see cref="MemoryStore"/> of its
/// own, and only its join and its policy reach the node's durable store.
/// </summary>
internal sealed class RoutedStore : DelegatingStore, StoreFeatures.ISource
{
    private readonly ConcurrentDictionary<TopicId, MemoryStore> _memory = new();
    private readonly DeferredJoins _joins;
    private readonly Func<long> _firstPosition;
    private readonly Func<TimeSpan, long> _measureAge;
    private readonly StoreFeatures _features;

    /// <param name="durable">The node's store, which its owner disposes of.</param>
    /// <param name="joins">Stores the joins of public memory topics.</param>
    /// <param name="firstPosition">
    /// Returns a position above all that a memory topic can have given out in an earlier process.
    /// </param>
    /// <param name="measureAge">Returns the milliseconds since a monotonic time.</param>
    public RoutedStore(
        IEntryStore durable, DeferredJoins joins, Func<long> firstPosition,
        Func<TimeSpan, long> measureAge)
        : base(durable)
    {
        _joins = joins;
        _firstPosition = firstPosition;
        _measureAge = measureAge;
        _features = RoutedFeatures.Of(this, StoreFeatures.Of(durable));
    }

    StoreFeatures StoreFeatures.ISource.Features => _features;

    /// <summary>The store that the node was given, which can outlive it.</summary>
    public IEntryStore Durable => Inner;

    /// <summary>The stores of the memory topics.</summary>
    public IEnumerable<MemoryStore> InMemory => _memory.Select(topic => topic.Value);

    /// <summary>Returns the store that holds a topic's entries, for a use of its features.
    /// </summary>
    public static IEntryStore PartOf(IEntryStore store, TopicId topic) =>
        store is RoutedStore routed ? routed.Of(topic) : store;

    public MemoryStore? FindInMemory(TopicId topic) => _memory.GetValueOrDefault(topic);

    /// <summary>Adds their ages to the entries of a memory topic that a peer has pulled.</summary>
    public Task<GossipMessage.PullResponse> AddAgesAsync(
        GossipMessage.PullResponse page, CancellationToken stop) =>
        FindInMemory(page.Topic) is { } memory
            ? PageAges.AddAsync(memory, page, AgeOf, stop)
            : Task.FromResult(page);

    /// <summary>Drops all that a memory topic holds.</summary>
    public void Remove(TopicId topic) => _memory.TryRemove(topic, out _);

    /// <summary>A store can leave only a topic that it has, and no later join may undo that.
    /// </summary>
    public Task PrepareLeaveAsync(TopicRef topic, CancellationToken stop) =>
        _joins.Cancel(topic.Id) ? Inner.JoinAsync(topic, null, stop) : Task.CompletedTask;

    public override async Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        if (!topic.Name.IsInMemory)
        {
            await Inner.JoinAsync(topic, first, stop).ConfigureAwait(false);

            // A deferred join that was repeated later could undo a leave.
            _joins.Cancel(topic.Id);
            return;
        }

        // A public topic has no policy, so only a later run needs anything from the durable store.
        var policy = first is null ? null : first with { NewSubscription = null };
        var joining = topic.Name.IsPublic
            ? _joins.TryJoinAsync(topic.Id, () => Inner.JoinAsync(topic, null, default), stop)
            : Inner.JoinAsync(topic, policy, stop);
        await joining.ConfigureAwait(false);
        var memory = Open(topic);
        if (first?.NewSubscription is { } name)
        {
            await memory.WriteReaderAsync(topic.Id, new(name, 0), stop).ConfigureAwait(false);
        }
    }

    public override async Task<TopicRecord> LoadAsync(
        TopicRef topic, long generation, CancellationToken stop)
    {
        if (topic.Name.IsInMemory)
        {
            await PolicyCopy.LoadAsync(Inner, Open(topic), topic, generation, stop)
                .ConfigureAwait(false);
        }

        return await Of(topic.Id).LoadAsync(topic, generation, stop).ConfigureAwait(false);
    }

    public override async Task CommitAsync(
        TopicCommit commit, long generation, CancellationToken stop)
    {
        var memory = FindInMemory(commit.Topic);
        if (commit.DiskPart is { } policy)
        {
            await PolicyCopy.SaveAsync(Inner, policy, generation, stop).ConfigureAwait(false);
        }

        await (memory ?? Inner).CommitAsync(commit, generation, stop).ConfigureAwait(false);
    }

    public override async Task<Entry?> FindAsync(EntryId id, CancellationToken stop)
    {
        foreach (var store in InMemory)
        {
            if (await store.FindAsync(id, stop).ConfigureAwait(false) is { } entry)
            {
                return entry;
            }
        }

        return await Inner.FindAsync(id, stop).ConfigureAwait(false);
    }

    public override async Task<ImmutableArray<StoredEntry>> LocateAsync(
        EntryId first, EntryId last, int max, CancellationToken stop)
    {
        var found = new List<StoredEntry>();
        foreach (var store in InMemory.Append(Inner))
        {
            found.AddRange(await store.LocateAsync(first, last, max, stop).ConfigureAwait(false));
            if (first == last && found.Count > 0)
            {
                break;
            }
        }

        return [.. found.DistinctBy(entry => entry.Id).OrderBy(entry => entry.Id).Take(max)];
    }

    public override Task<ImmutableArray<Entry>> ReadAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) =>
        Of(topic).ReadAsync(topic, log, slots, entriesMax, bytesMax, stop);

    public override Task<ImmutableArray<SignedHeader>> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        Of(topic).ReadHeadersAsync(topic, log, slots, max, stop);

    public override Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
        TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop) =>
        Of(topic).ReadDeliveredAsync(topic, after, entriesMax, bytesMax, stop);

    public override Task<ImmutableArray<ErasureSlot>> LookUpErasuresAsync(
        TopicId topic, ImmutableArray<Dot> slots, CancellationToken stop) =>
        Of(topic).LookUpErasuresAsync(topic, slots, stop);

    public override Task<SignedHeader?> FindDeletedHeadAsync(
        TopicId topic, Dot dot, CancellationToken stop) =>
        Of(topic).FindDeletedHeadAsync(topic, dot, stop);

    public override Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, CancellationToken stop) =>
        Of(topic).FindKeyAsync(topic, key, stop);

    public override Task<long> CountAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop) =>
        Of(topic).CountAsync(topic, log, slots, stop);

    public override Task<ImmutableArray<Segment>> SurveyAsync(
        TopicId topic, CancellationToken stop) =>
        Of(topic).SurveyAsync(topic, stop);

    public override Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop) =>
        Of(topic).StatisticsAsync(topic, stop);

    public override Task<ImmutableArray<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) =>
        Of(topic).ReadersAsync(topic, stop);

    public override Task<ConsumerOffset?> FindReaderAsync(
        TopicId topic, string name, CancellationToken stop) =>
        Of(topic).FindReaderAsync(topic, name, stop);

    public override Task<long> CountAfterAsync(
        TopicId topic, long position, CancellationToken stop) =>
        Of(topic).CountAfterAsync(topic, position, stop);

    public override Task<DeliveryHistory> HistoryAsync(TopicId topic, CancellationToken stop) =>
        Of(topic).HistoryAsync(topic, stop);

    public override Task WriteReaderAsync(
        TopicId topic, ConsumerOffset reader, CancellationToken stop) =>
        Of(topic).WriteReaderAsync(topic, reader, stop);

    public override Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Of(topic).RemoveReaderAsync(topic, name, stop);

    private EntryAge AgeOf(DatedEntry entry) =>
        entry.AgeAtArrival.After(_measureAge(entry.Elapsed), EntryAge.Max);

    private IEntryStore Of(TopicId topic) => FindInMemory(topic) ?? Inner;

    /// <summary>A gap makes the node refuse positions that readers got before a restart.</summary>
    private MemoryStore Open(TopicRef topic) =>
        _memory.GetOrAdd(topic.Id, _ => new(topic, IntervalSet.UpTo(_firstPosition())));
}
