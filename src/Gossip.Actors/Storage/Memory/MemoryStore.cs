using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store that keeps everything in memory; every task it returns has ended. Disposing it removes
/// nothing, so a simulated restart loads from the same object.
/// </summary>
public sealed class MemoryStore
    : IEntryStore, IRecoveredKeyStore, IGroupStore, IMessageIdStore, ITopicRemovalStore,
        IEntryAgeStore, StoreFeatures.ISource
{
    private readonly Lock _gate = new();
    private readonly string _id = RandomSource.NextHex(16);
    private readonly SortedDictionary<string, TopicId> _names = new(StringComparer.Ordinal);
    private readonly SortedDictionary<TopicId, MemoryTopic> _topics = [];
    private readonly SortedDictionary<(Did Did, DenylistKind Kind), DenylistEntry> _exclusions = [];
    private readonly Dictionary<GroupId, byte[]> _groups = [];
    private readonly Dictionary<Did, long> _members = [];
    private readonly MemoryLeftTopics _left;
    private readonly StoreFeatures _features;

    private long? _clock;
    private string? _outages;

    public MemoryStore()
        : this(SegmentLength.Standard)
    {
    }

    internal MemoryStore(SegmentLength segmentLength)
    {
        _left = new(segmentLength);
        _features = StoreFeatures.OfBuiltIn(this) with { IsInMemory = true, Reopen = Reopen };
    }

    /// <summary>Creates the store of one memory topic, whose positions begin above a gap.</summary>
    internal MemoryStore(TopicRef topic, IntervalSet positionGaps)
        : this()
    {
        _names[topic.Name.Value] = topic.Id;
        _topics[topic.Id] =
            new(topic.Id, topic.Name, SegmentLength.Standard) { PositionGaps = positionGaps };
    }

    StoreFeatures StoreFeatures.ISource.Features => _features;

    public string Description => "memory (lost when the process ends)";

    public string? Fault => null;

    public Task TryWriteAsync(CancellationToken stop) => Task.CompletedTask;

    public Task<ImmutableArray<TopicRef>> TopicsAsync(CancellationToken stop) => Do(
        () => _names.Select(t => new TopicRef(t.Value, new(t.Key))).ToImmutableArray(), stop);

    public Task JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop) => Do(
        () =>
        {
            var (id, name) = topic;
            if (_names.TryAdd(name.Value, id))
            {
                _topics[id] = _left.Join(topic, Held(id));
                if (first is not null)
                {
                    _topics[id].Commit(first);
                }
            }

            return _names[name.Value] == id ? true : throw CommitValidator.Named(topic);
        },
        stop);

    Task ITopicRemovalStore.LeaveAsync(TopicRef topic, CancellationToken stop) => Do(
        () =>
        {
            _topics[topic.Id] = _left.Leave(topic, Topic(topic.Id, topic.Name));
            _groups.Keys.Where(group => group.Topic == topic.Id).ToList()
                .ForEach(group => _groups.Remove(group));
            return _names.Remove(topic.Name.Value);
        },
        stop);

    Task ITopicRemovalStore.RenameAsync(IReadOnlyList<TopicRef> topics, CancellationToken stop) =>
        Do(
            () =>
            {
                foreach (var (id, name) in topics)
                {
                    var topic = Topic(id, name);
                    _names.Remove(topic.Name.Value);
                    _names.Add(name.Value, id);
                    topic.Name = name;
                }

                return true;
            },
            stop);

    Task<ImmutableArray<TopicRef>> ITopicRemovalStore.LeftAsync(CancellationToken stop) =>
        Do(() => _left.All.ToImmutableArray(), stop);

    Task ITopicRemovalStore.DeleteLeftAsync(CancellationToken stop) => Task.CompletedTask;

    Task<ImmutableArray<(GroupId Group, byte[] State)>> IGroupStore.ReadGroupsAsync(
        CancellationToken stop) =>
        Do(() => _groups.Select(group => (group.Key, group.Value)).ToImmutableArray(), stop);

    Task IGroupStore.WriteGroupAsync(GroupId group, byte[] state, CancellationToken stop) =>
        Do(() => _groups[group] = state, stop);

    Task IGroupStore.RemoveGroupAsync(GroupId group, CancellationToken stop) =>
        Do(() => _groups.Remove(group), stop);

    public Task<TopicRecord> LoadAsync(TopicRef topic, long generation, CancellationToken stop) =>
        Do(() => Topic(topic.Id, topic.Name, generation).Load(), stop);

    public Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop) => Do(
        () =>
        {
            Topic(commit.Topic, commit.Topic, generation).Commit(commit);
            return true;
        },
        stop);

    public Task<ImmutableArray<Entry>> ReadAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) => Do(
        () => Read(topic, log, slots).Page(e => e.Size, entriesMax, bytesMax).ToImmutableArray(),
        stop);

    public Task<ImmutableArray<SignedHeader>> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) => Do(
        () => Read(topic, log, slots).Take(max).Select(e => e.SignedHeader).ToImmutableArray(),
        stop);

    public Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
        TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop) => Do(
        () => MissedEntries.Mark(
            [
                .. (Held(topic)?.ReadDelivered(after) ?? [])
                    .Page(d => d.Entry.Size, entriesMax, bytesMax),
            ],
            after,
            last => _topics[topic].CountTakenBack(after, last)),
        stop);

    public Task<ImmutableArray<ErasureSlot>> LookUpErasuresAsync(
        TopicId topic, ImmutableArray<Dot> slots, CancellationToken stop) =>
        Do(() => slots.Select(Topic(topic, topic).LookUpErasure).ToImmutableArray(), stop);

    public Task<ImmutableArray<LogId>> ErasedLogsAsync(TopicId topic, CancellationToken stop) =>
        Do(() => (Held(topic)?.ErasedLogs ?? []).ToImmutableArray(), stop);

    public Task<ImmutableArray<Erasure>> ReadErasuresAsync(
        TopicId topic, LogId log, SeqRange slots, int max, CancellationToken stop) => Do(
        () => (Held(topic)?.ReadTombstones(log, slots) ?? [])
            .Take(max).Select(Erasure.Of).OfType<Erasure>().ToImmutableArray(),
        stop);

    public Task<ImmutableArray<Entry>> ReadTombstonesAsync(
        TopicId topic, LogId log, SeqRange slots, int entriesMax, int bytesMax,
        CancellationToken stop) => Do(
        () => (Held(topic)?.ReadTombstones(log, slots) ?? [])
            .Page(e => e.Size, entriesMax, bytesMax).ToImmutableArray(),
        stop);

    public Task<SignedHeader?> FindDeletedHeadAsync(
        TopicId topic, Dot dot, CancellationToken stop) =>
        Do(() => Held(topic)?.FindDeletedHead(dot), stop);

    public Task<Entry?> FindAsync(EntryId id, CancellationToken stop) => Do(
        () => _topics.Values.Select(t => t.Find(id)).FirstOrDefault(e => e is not null), stop);

    public Task<ImmutableArray<StoredEntry>> LocateAsync(
        EntryId first, EntryId last, int max, CancellationToken stop) => Do(
        () => _topics.Values.SelectMany(t => t.Locate(first, last))
            .OrderBy(e => e.Id).Take(max).ToImmutableArray(),
        stop);

    public Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, CancellationToken stop) =>
        Do(() => Held(topic)?.Keys.FindOwn(key), stop);

    Task<StoredPublish?> IRecoveredKeyStore.FindKeyAsync(
        TopicId topic, PublishKey key, UInt128 hash, CancellationToken stop) =>
        Do(() => Held(topic)?.Keys.Find(key, hash), stop);

    public Task ExpireKeysAsync(long before, CancellationToken stop) => Do(
        () =>
        {
            _topics.Values.ToList().ForEach(topic => topic.Keys.Expire(before));
            return true;
        },
        stop);

    Task<IdentifiedMessage[][]> IMessageIdStore.FindIdsAsync(
        TopicId topic, UInt128[] hashes, Func<IdentifiedMessage, bool> counts,
        CancellationToken stop) => Do(
        () => Array.ConvertAll(hashes, hash => Held(topic)?.MessageIds.Find(hash, counts) ?? []),
        stop);

    Task<ILookup<MessageSlot, IdentifiedMessage>> IMessageIdStore.FindCopiesAsync(
        TopicId topic, LogId log, SeqRange slots, Func<long, IdentifiedMessage, bool> counts,
        CancellationToken stop) =>
        Do(() => Topic(topic, topic).MessageIds.FindCopies(log, slots, counts), stop);

    Task IMessageIdStore.ExpireIdsAsync(long before, CancellationToken stop) => Do(
        () =>
        {
            _topics.Values.ToList().ForEach(topic => topic.MessageIds.Expire(before));
            return true;
        },
        stop);

    Task<KeyValuePair<Did, long>[]> IMessageIdStore.ReadMembersAsync(CancellationToken stop) =>
        Do(() => _members.ToArray(), stop);

    Task IMessageIdStore.WriteMembersAsync(
        KeyValuePair<Did, long>[] members, CancellationToken stop) =>
        Do(() => Array.ConvertAll(members, member => _members[member.Key] = member.Value), stop);

    Task IMessageIdStore.DeleteMembersAsync(Did[] members, CancellationToken stop) =>
        Do(() => Array.ConvertAll(members, member => _members.Remove(member)), stop);

    Task<HashSet<Did>> IMessageIdStore.ReadIdAuthorsAsync(CancellationToken stop) =>
        Do(() => _topics.Values.SelectMany(topic => topic.MessageIds.Authors).ToHashSet(), stop);

    public Task<ImmutableArray<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) => Do(
        () => Held(topic)?.Readers.Values.ToImmutableArray() ?? [], stop);

    public Task<ConsumerOffset?> FindReaderAsync(
        TopicId topic, string name, CancellationToken stop) =>
        Do(() => Held(topic)?.Readers.GetValueOrDefault(name), stop);

    public Task<long> CountAfterAsync(TopicId topic, long position, CancellationToken stop) =>
        Do(() => Topic(topic, topic).CountAfter(position), stop);

    public Task<DeliveryHistory> HistoryAsync(TopicId topic, CancellationToken stop) => Do(
        () =>
        {
            var held = Topic(topic, topic);
            return new DeliveryHistory(
                held.History ?? _id, held.TakenBack, held.Forgotten, held.ForgottenTo);
        },
        stop);

    public Task WriteReaderAsync(TopicId topic, ConsumerOffset reader, CancellationToken stop) =>
        Do(() => Topic(topic, topic).Readers[reader.Name] = reader, stop);

    public Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Do(() => Topic(topic, topic).Readers.Remove(name), stop);

    public Task<ImmutableArray<DenylistEntry>> ExclusionsAsync(CancellationToken stop) =>
        Do(() => _exclusions.Values.ToImmutableArray(), stop);

    public Task WriteExclusionAsync(DenylistEntry entry, CancellationToken stop) =>
        Do(() => _exclusions[(entry.Did, entry.Kind)] = entry, stop);

    public Task RemoveExclusionAsync(Did did, DenylistKind kind, CancellationToken stop) =>
        Do(() => _exclusions.Remove((did, kind)), stop);

    public Task<long> CountAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop) =>
        Do(() => Read(topic, log, slots).LongCount(), stop);

    public Task<ImmutableArray<Segment>> SurveyAsync(TopicId topic, CancellationToken stop) =>
        Do(() => (Held(topic)?.Survey() ?? []).ToImmutableArray(), stop);

    public Task<TimeSpan> FollowClockAsync(long now, TimeSpan passedMax, CancellationToken stop) =>
        ((IEntryAgeStore)this).FollowClockAsync(new(now, passedMax), stop);

    Task<Signal.StorageMeasured> IEntryDates.MeasureAsync(
        Effect.MeasureStorage asked, CancellationToken stop) =>
        Do(() => Held(asked.Topic)?.Measure(asked.ListsFinishedLogs) ?? new(asked.Topic, []), stop);

    Task<ImmutableArray<ImmutableArray<DatedEntry>>> IEntryDates.ReadDatesAsync(
        TopicId topic, ImmutableArray<DateQuery> queries, CancellationToken stop) =>
        Do(() => queries.Select(q => Held(topic)?.ReadDates(q) ?? []).ToImmutableArray(), stop);

    Task<string?> IEntryAgeStore.ReadOutagesAsync(CancellationToken stop) =>
        Do(() => _outages, stop);

    Task IEntryAgeStore.WriteOutagesAsync(string outages, CancellationToken stop) =>
        Do(() => _outages = outages, stop);

    Task<TimeSpan> IEntryAgeStore.FollowClockAsync(
        Effect.FollowClock reading, CancellationToken stop) =>
        Do(
            () =>
            {
                var (now, passedMax) = reading;
                var newest = _topics.Values.SelectMany(t => t.Survey()).Select(s => s.Newest);
                var kept = reading.Expected
                    ?? (_clock is { } last ? newest.Append(last).Max() : now);
                var leap = ClockLeap.Between(kept, now, (long)passedMax.TotalMilliseconds);
                _topics.Values.ToList().ForEach(topic => topic.Follow(leap));
                _clock = now;
                return TimeSpan.FromMilliseconds(leap.By);
            },
            stop);

    public Task<StoreStatistics> StatisticsAsync(TopicId topic, CancellationToken stop) =>
        Do(() => Held(topic)?.Count() ?? LogStatistics.Sum([]), stop);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Forgets the generations of an earlier node, as reopening does in other stores: a node
    /// counts them from 1.
    /// </summary>
    internal void Reopen()
    {
        lock (_gate)
        {
            _topics.Values.ToList().ForEach(topic => topic.ResetGeneration());
        }
    }

    /// <summary>Does the work under the lock. Failures are in the task.</summary>
    private Task<T> Do<T>(Func<T> work, CancellationToken stop)
    {
        if (stop.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(stop);
        }

        try
        {
            lock (_gate)
            {
                return Task.FromResult(work());
            }
        }
        catch (Exception e) when (e is InvariantException or StoreException)
        {
            return Task.FromException<T>(e);
        }
    }

    private IEnumerable<Entry> Read(TopicId topic, LogId log, SeqRange slots) =>
        Held(topic)?.Read(log, slots) ?? [];

    private MemoryTopic? Held(TopicId topic) => _topics.GetValueOrDefault(topic);

    private MemoryTopic Topic(TopicId id, object name, long? generation = null)
    {
        var topic = Held(id) ?? throw CommitValidator.TopicUnknown(name);
        if (generation is { } newest)
        {
            topic.Advance(newest);
        }

        return topic;
    }
}
