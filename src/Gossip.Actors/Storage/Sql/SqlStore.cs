using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store in the tables of a database: one connection writes, a few read. The same statements serve
/// <see cref="SqliteStore"/> and <see cref="PostgresStore"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class SqlStore
    : IEntryStore, IRecoveredKeyStore, IGroupStore, IMessageIdStore, ITopicRemovalStore,
        IEntryAgeStore, StoreFeatures.ISource
{
    /// <summary>For fewer ids, a lookup is not worth the wait for a running commit.</summary>
    private const int IdsForWriterMin = 64;

    private readonly SqlReaders _reads;
    private readonly DeliveredCache _cache = new();
    private readonly StoreFeatures _features;

    /// <summary>The first position of each topic's latest commit of unknown outcome.</summary>
    private readonly ConcurrentDictionary<TopicId, long> _uncertainFrom = new();

    private int _isClosed;

    private protected SqlStore(
        ISqlDatabase database, SqlSession writing, FileWatch watch, string? movedReason)
    {
        (Writer, Watch, MovedReason) = (new(database, writing, watch), watch, movedReason);
        _reads = new(database, Writer, this);
        Removal = new(this, _reads, _cache);
        _features = StoreFeatures.OfBuiltIn(this) with
        {
            Database = this,
            FormerActors = this as SqliteStore,
        };
    }

    public abstract string Description { get; }

    public string? Fault => Writer.Fault;

    /// <summary>
    /// The reason why this node's own incarnations were cleared at opening: the store may have been
    /// copied or restored. Null when it was not.
    /// </summary>
    public string? MovedReason { get; }

    /// <summary>
    /// Whether there is evidence for <see cref="MovedReason"/>. False if the store merely cannot
    /// rule out a restore, which on some systems is the case at every start.
    /// </summary>
    internal bool ShowsLoss { get; init; }

    /// <summary>What the operator should know about where the tables were created.</summary>
    internal string? PlacementNotice { get; init; }

    internal SchemaUpgrade Upgrade { get; init; }

    /// <summary>Whether the open store was rolled back, so that it refuses all further writes.
    /// </summary>
    internal virtual bool HasLostCommits => false;

    StoreFeatures StoreFeatures.ISource.Features => _features;

    internal SqlWriter Writer { get; }

    internal IOrderIndex Order => new SqlOrderIndex(_reads);

    internal SqlKeyIndex KeyIndex => new(_reads, Writer);

    /// <summary>The files without which the store refuses writes; a node adds its own.</summary>
    internal FileWatch Watch { get; }

    internal IStoreObserver? Observer { get; set; }

    private protected SqlReaders Reads => _reads;

    private protected DeliveredCache Cache => _cache;

    private SqlTopicRemoval Removal { get; }

    /// <summary>Whether a shared database must have a topic, unless it has lost commits.</summary>
    internal virtual bool MustHave(TopicId topic) => false;

    public Task TryWriteAsync(CancellationToken stop) => Writer.TryWriteAsync(stop);

    public Task<ImmutableArray<TopicRef>> TopicsAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(SqlLeftTopics.Joined, stop);

    public Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop) =>
        Writer.Joins.JoinAsync(topic, first, stop);

    Task ITopicRemovalStore.LeaveAsync(TopicRef topic, CancellationToken stop) =>
        Removal.LeaveAsync(topic, stop);

    Task ITopicRemovalStore.RenameAsync(IReadOnlyList<TopicRef> topics, CancellationToken stop) =>
        Removal.RenameAsync(topics, stop);

    Task<ImmutableArray<TopicRef>> ITopicRemovalStore.LeftAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(SqlLeftTopics.All, stop);

    Task ITopicRemovalStore.DeleteLeftAsync(CancellationToken stop) =>
        Removal.DeleteLeftAsync(stop);

    public Task<TopicRecord> LoadAsync(TopicRef topic, long generation, CancellationToken stop)
    {
        if (Writer.Shared is not null)
        {
            // Another node may have erased what the cache holds.
            _cache.Forget(topic.Id);
        }

        return Writer.LoadAsync(topic, generation, stop);
    }

    public Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop) =>
        CommitAsync(commit, generation, continuesInline: false, stop);

    /// <summary>Says why a data directory is unsafe for this store; null if it is safe.</summary>
    internal virtual string? WarningFor(string directory) => null;

    /// <inheritdoc cref="SqlWriter.CommitAsync"/>
    internal async Task CommitAsync(
        TopicCommit commit, long generation, bool continuesInline, CancellationToken stop)
    {
        Invariant.Holds(Writer.Shared is null, "a shared store answers a commit with its news");
        _cache.Invalidate(commit);
        try
        {
            await Writer.CommitAsync(commit, generation, continuesInline, stop)
                .ConfigureAwait(false);
        }
        catch (StoreException e) when (e.OutcomeUnknown && !commit.Placements.IsEmpty)
        {
            _uncertainFrom[commit.Topic] = commit.Placements.Min(placed => placed.Position);
            throw;
        }

        _cache.Add(commit);
    }

    public Task<ImmutableArray<Entry>> ReadAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) =>
        Writer.Tail.Read(topic, log, slots, entriesMax, bytesMax) is { } page
            ? Task.FromResult(page)
            : _reads.ReadAsync(
                session => SqlQueries.Read(session, topic, log, slots, entriesMax, bytesMax),
                Writer.Tail.MayHold(topic, log, slots), stop);

    public Task<ImmutableArray<SignedHeader>> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        Writer.Tail.Read(topic, log, slots, max, int.MaxValue) is { } page
            ? Task.FromResult(ImmutableArray.CreateRange(page, entry => entry.SignedHeader))
            : _reads.ReadAsync(
                session => SqlQueries.ReadHeaders(session, topic, log, slots, max),
                Writer.Tail.MayHold(topic, log, slots), stop);

    public Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
        TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop) =>
        (_cache.Read(topic, after, entriesMax, bytesMax)
            ?? Writer.Tail.ReadDelivered(topic, after, entriesMax, bytesMax)) is { } page
            ? Task.FromResult(page)
            : ReadDurableAsync(
                topic,
                session => SqlQueries.ReadDelivered(
                    session, topic, after, BoundOf(topic), entriesMax, bytesMax),
                stop);

    /// <summary>An entity answers a repeated command from what it has read, for example.</summary>
    private async Task<ImmutableArray<DeliveredEntry>> ReadDurableAsync(
        TopicId topic, Func<SqlSession, ImmutableArray<DeliveredEntry>> read,
        CancellationToken stop)
    {
        var page = await _reads.ReadAsync(topic, read, stop).ConfigureAwait(false);
        if (page is [.., var last] && _uncertainFrom.TryGetValue(topic, out var first)
            && last.Position >= first)
        {
            await ConfirmCommitsAsync(stop).ConfigureAwait(false);
        }

        return page;
    }

    public Task<ImmutableArray<ErasureSlot>> LookUpErasuresAsync(
        TopicId topic, ImmutableArray<Dot> slots, CancellationToken stop) => _reads.ReadAsync(
        topic,
        session => slots.Select(d => SqlTombstones.LookUp(session, topic, d)).ToImmutableArray(),
        stop);

    public Task<ImmutableArray<LogId>> ErasedLogsAsync(TopicId topic, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => SqlTombstones.ReadLogs(session, topic), stop);

    public Task<ImmutableArray<Erasure>> ReadErasuresAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(
            session => SqlTombstones.ReadErasures(session, topic, log, slots, max), stop);

    public Task<ImmutableArray<Entry>> ReadTombstonesAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) => _reads.ReadBesideTailAsync(
        session => SqlTombstones.Read(session, topic, log, slots, entriesMax, bytesMax), stop);

    public Task<SignedHeader?> FindDeletedHeadAsync(
        TopicId topic, Dot dot, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => SqlDeletedHeads.Find(session, topic, dot), stop);

    public Task<Entry?> FindAsync(EntryId id, CancellationToken stop) =>
        _reads.ReadAsync(session => SqlQueries.Find(session, id), stop);

    public Task<ImmutableArray<StoredEntry>> LocateAsync(
        EntryId first, EntryId last, int max, CancellationToken stop) =>
        _reads.ReadAsync(
            session => ImmutableArray.CreateRange(
                SqlQueries.Locate(session, first, last, max),
                entry => entry with { Position = Clip(entry.Topic, entry.Position) }),
            stop);

    public Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, CancellationToken stop) =>
        FindKeyAsync(topic, key, session => SqlPublishKeys.Find(session, topic, key), stop);

    Task<StoredPublish?> IRecoveredKeyStore.FindKeyAsync(
        TopicId topic, PublishKey key, UInt128 hash, CancellationToken stop) =>
        FindKeyAsync(topic, key, session => SqlPublishKeys.Find(session, topic, key, hash), stop);

    /// <summary>Asks the tail first: a merge in between moves the key to the tables.</summary>
    private Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, Func<SqlSession, StoredPublish?> find,
        CancellationToken stop) =>
        Writer.Tail.Find(topic, key) is { } publish
            ? Task.FromResult<StoredPublish?>(publish)
            : FindDurableAsync(find, Writer.Tail.MayHold(topic, key), stop);

    /// <summary>Reads what a retried publish is acknowledged with, which must be durable.</summary>
    private async Task<T> FindDurableAsync<T>(
        Func<SqlSession, T> find, bool needsMerge, CancellationToken stop)
    {
        var found = await _reads.ReadAsync(find, needsMerge, stop).ConfigureAwait(false);
        await ConfirmCommitsAsync(stop).ConfigureAwait(false);
        return found;
    }

    public async Task ExpireKeysAsync(long before, CancellationToken stop)
    {
        var hasMore = true;
        while (hasMore)
        {
            hasMore = await Writer
                .WithAsync(
                    (session, _) => SqlPublishKeys.Expire(session, before),
                    _ => Writer.Tail.MayHold(c => !c.Keys.IsEmpty && c.Arrived < before),
                    stop)
                .ConfigureAwait(false);
        }
    }

    async Task<IdentifiedMessage[][]> IMessageIdStore.FindIdsAsync(
        TopicId topic, UInt128[] hashes, Func<IdentifiedMessage, bool> counts,
        CancellationToken stop)
    {
        if (this is SqliteStore && hashes.Length >= IdsForWriterMin
            && await AreNewForWriterAsync(hashes, stop).ConfigureAwait(false))
        {
            return Array.ConvertAll(hashes, _ => Array.Empty<IdentifiedMessage>());
        }

        return await FindDurableAsync(Find, Writer.Tail.MayHold(hashes), stop)
            .ConfigureAwait(false);

        IdentifiedMessage[][] Find(SqlSession session)
        {
            var found = SqlMessageIds.Find(session, hashes, counts);
            return Writer.Shared is null
                ? found
                : Array.ConvertAll(found, messages => Array.ConvertAll(messages, Clipped));
        }

        IdentifiedMessage Clipped(IdentifiedMessage message) => message with
        {
            Receipt = message.Receipt with { Position = Clip(topic, message.Receipt.Position) },
        };
    }

    /// <summary>
    /// Each commit empties the caches of SQLite's readers, which then read a page for each id. The
    /// writer keeps its cache, and needs the same pages for the insert.
    /// </summary>
    private Task<bool> AreNewForWriterAsync(UInt128[] hashes, CancellationToken stop) =>
        Writer.WithAsync(
            (session, _) => !Writer.Tail.MayHold(hashes) && SqlMessageIds.AreNew(session, hashes),
            needsMerge: _ => false, stop);

    Task<ILookup<MessageSlot, IdentifiedMessage>> IMessageIdStore.FindCopiesAsync(
        TopicId topic, LogId log, SeqRange slots, Func<long, IdentifiedMessage, bool> counts,
        CancellationToken stop) => _reads.ReadBesideTailAsync(
        session => SqlMessageIds.FindCopies(session, topic, log, slots, counts), stop);

    async Task IMessageIdStore.ExpireIdsAsync(long before, CancellationToken stop)
    {
        var hasMore = true;
        while (hasMore)
        {
            hasMore = await Writer
                .WithAsync((session, _) => SqlMessageIds.Expire(session, before), _ => false, stop)
                .ConfigureAwait(false);
        }
    }

    Task<KeyValuePair<Did, long>[]> IMessageIdStore.ReadMembersAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(SqlMessageIds.ReadMembers, stop);

    Task IMessageIdStore.WriteMembersAsync(
        KeyValuePair<Did, long>[] members, CancellationToken stop) => Writer.WriteBesideTailAsync(
        (session, _) => SqlMessageIds.WriteMembers(session, members), stop);

    Task IMessageIdStore.DeleteMembersAsync(Did[] members, CancellationToken stop) =>
        Writer.WriteBesideTailAsync(
            (session, _) => SqlMessageIds.DeleteMembers(session, members), stop);

    Task<HashSet<Did>> IMessageIdStore.ReadIdAuthorsAsync(CancellationToken stop) =>
        _reads.ReadAsync(SqlMessageIds.ReadAuthors, stop);

    internal Task<bool> IsRecoveringKeysAsync() =>
        QueryAsync(session => session.GetMeta(SqlPublishKeys.RecoveryMark) is not null);

    internal Task SetRecoveringKeysAsync(bool isRecovering) => Writer.DoAsync(
        (session, _) => session.SetMeta(SqlPublishKeys.RecoveryMark, isRecovering ? "" : null),
        CancellationToken.None);

    internal Task<(string Name, string Traits)[]> ActorNamesAsync() =>
        QueryAsync(SqlConsumers.ActorNames);

    internal Task WriteActorNameAsync(string name, string traits) => Writer.DoAsync(
        (session, _) => SqlConsumers.WriteActorName(session, name, traits),
        CancellationToken.None);

    public virtual Task<ImmutableArray<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => SqlConsumers.Read(session, topic), stop);

    public virtual Task<ConsumerOffset?> FindReaderAsync(
        TopicId topic, string name, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => SqlConsumers.Find(session, topic, name), stop);

    public Task<long> CountAfterAsync(TopicId topic, long position, CancellationToken stop) =>
        _reads.ReadAsync(topic, session => SqlConsumers.CountAfter(session, topic, position), stop);

    public Task<DeliveryHistory> HistoryAsync(TopicId topic, CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => SqlConsumers.History(session, topic), stop);

    public virtual Task WriteReaderAsync(
        TopicId topic, ConsumerOffset reader, CancellationToken stop) =>
        Writer.WriteBesideTailAsync(
            (session, topics) => SqlConsumers.Write(session, topics.Get(topic, topic), reader),
            stop);

    public virtual Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Writer.WriteAsync((session, _) => SqlConsumers.Remove(session, [topic], name), stop);

    /// <summary>Removes the reader of one name from many topics, in one transaction.</summary>
    internal Task RemoveReadersAsync(IReadOnlyList<TopicId> topics, string name) =>
        Writer.WriteAsync(
            (session, _) => session.Transact(() => SqlConsumers.Remove(session, topics, name)),
            CancellationToken.None);

    Task<ImmutableArray<(GroupId Group, byte[] State)>> IGroupStore.ReadGroupsAsync(
        CancellationToken stop) => _reads.ReadBesideTailAsync(SqlGroups.Read, stop);

    Task IGroupStore.WriteGroupAsync(GroupId group, byte[] state, CancellationToken stop) =>
        Writer.WriteBesideTailAsync(
            (session, topics) =>
                SqlGroups.Write(session, topics.Get(group.Topic, group.Topic), group.Name, state),
            stop);

    Task IGroupStore.RemoveGroupAsync(GroupId group, CancellationToken stop) =>
        Writer.WriteBesideTailAsync(
            (session, topics) =>
                SqlGroups.Remove(session, topics.Get(group.Topic, group.Topic), group.Name),
            stop);

    private protected Task<T> QueryAsync<T>(Func<SqlSession, T> query) =>
        _reads.ReadAsync(query, CancellationToken.None);

    public Task<ImmutableArray<DenylistEntry>> ExclusionsAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(SqlDenylist.Read, stop);

    public Task WriteExclusionAsync(DenylistEntry entry, CancellationToken stop) =>
        Writer.WriteAsync((session, _) => SqlDenylist.Write(session, entry), stop);

    public Task RemoveExclusionAsync(Did did, DenylistKind kind, CancellationToken stop) =>
        Writer.WriteAsync((session, _) => SqlDenylist.Remove(session, did, kind), stop);

    public Task<long> CountAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop) =>
        _reads.ReadAsync(topic, session => SqlQueries.Count(session, topic, log, slots), stop);

    public Task<ImmutableArray<Segment>> SurveyAsync(TopicId topic, CancellationToken stop) =>
        _reads.ReadAsync(topic, session => SqlSegments.Read(session, topic), stop);

    public Task<TimeSpan> FollowClockAsync(long now, TimeSpan passedMax, CancellationToken stop) =>
        ((IEntryAgeStore)this).FollowClockAsync(new(now, passedMax), stop);

    Task<TimeSpan> IEntryAgeStore.FollowClockAsync(
        Effect.FollowClock reading, CancellationToken stop) => Writer.WithAsync(
        (session, _) => Writer.Shared is null ? SqlSegments.FollowClock(session, reading) : default,
        session => Writer.Tail.MayHold(commit => commit.Arrived > reading.UnixMilliseconds)
            || SqlSegments.FindLeap(session, reading).By != 0,
        stop);

    Task<Signal.StorageMeasured> IEntryDates.MeasureAsync(
        Effect.MeasureStorage asked, CancellationToken stop) =>
        _reads.ReadAsync(asked.Topic, session => SqlEntryAges.Measure(session, asked), stop);

    Task<ImmutableArray<ImmutableArray<DatedEntry>>> IEntryDates.ReadDatesAsync(
        TopicId topic, ImmutableArray<DateQuery> queries, CancellationToken stop) =>
        _reads.ReadAsync(topic, session => SqlEntryAges.Read(session, topic, queries), stop);

    Task<string?> IEntryAgeStore.ReadOutagesAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => session.GetMeta(SqlEntryAges.OutagesKey), stop);

    Task IEntryAgeStore.WriteOutagesAsync(string outages, CancellationToken stop) =>
        Writer.WriteBesideTailAsync(
            (session, _) => session.SetMeta(SqlEntryAges.OutagesKey, outages), stop);

    internal Task<string?> ReadClockDoubtAsync(CancellationToken stop) =>
        _reads.ReadBesideTailAsync(session => session.GetMeta("clock_doubt"), stop);

    internal Task WriteClockDoubtAsync(string? doubt, CancellationToken stop) =>
        Writer.WriteBesideTailAsync((session, _) => session.SetMeta("clock_doubt", doubt), stop);

    public Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop) =>
        _reads.ReadAsync(topic, session => SqlQueries.Statistics(session, topic), stop);

    /// <summary>Reads the bytes of all topics that have entries, in one query.</summary>
    internal Task<List<(TopicId Topic, long Bytes)>> ReadSizesAsync(CancellationToken stop) =>
        _reads.ReadAsync(SqlQueries.Sizes, stop);

    public Task RestoreAsync(Entry entry, CancellationToken stop) =>
        Writer.DoAsync((session, topics) => SqlDamage.Restore(session, topics, entry), stop);

    /// <summary>Finishes waiting writes and closes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            await _reads.DisposeAsync().ConfigureAwait(false);
            await CloseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns the last position of a topic that readers may see.</summary>
    private protected virtual long BoundOf(TopicId topic) => long.MaxValue;

    /// <summary>Returns 0 for a position that readers may not see yet.</summary>
    private protected virtual long Clip(TopicId topic, long position) => position;

    /// <summary>Completes when all commits that readers can see are durable.</summary>
    private protected virtual Task ConfirmCommitsAsync(CancellationToken stop) =>
        Task.CompletedTask;

    /// <summary>Closes the writer, and records that the store was closed in order.</summary>
    private protected abstract Task CloseAsync();
}
