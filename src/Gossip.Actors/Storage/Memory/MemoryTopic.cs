using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Memory;

/// <summary>One topic in memory.</summary>
internal sealed class MemoryTopic(TopicId id, TopicName name, SegmentLength segmentLength)
{
    private readonly SortedDictionary<LogId, MemoryLog> _logs = [];
    private readonly SortedList<long, DeliveredEntry> _delivered = [];
    private readonly Dictionary<EntryId, Entry> _byId = [];
    private readonly List<Entry> _policies = [];
    private readonly List<Erasure> _erasures = [];
    private readonly SortedSet<long> _takenBack = [];
    private ImmutableArray<Did> _unconfirmed = [];
    private ulong? _ownIncarnation;
    private long _position;
    private long _generation;

    public long Generation => _generation;

    /// <inheritdoc cref="TopicRecord.PositionGaps"/>
    public IntervalSet PositionGaps { get; init; } = IntervalSet.Empty;

    /// <summary>The id of the order of delivery; null if it is that of the store.</summary>
    public string? History { get; init; }

    /// <summary>Number of closures that withdrew delivered entries.</summary>
    public long TakenBack { get; private set; }

    /// <summary>Number of delivered entries that retention removed.</summary>
    public long Forgotten { get; private set; }

    /// <summary>The highest position that retention removed.</summary>
    public long ForgottenTo { get; private set; }

    public SortedDictionary<string, ConsumerOffset> Readers { get; } = new(StringComparer.Ordinal);

    public MemoryPublishKeys Keys => field ??= new(log => _logs[log]);

    public MemoryMessageIds MessageIds => field ??= new(log => _logs[log]);

    /// <summary>Sets the newest generation; commits of lower ones are refused.</summary>
    public void Advance(long newest) => _generation = newest >= _generation
        ? newest
        : throw CommitValidator.Superseded(Name, newest, _generation);

    public void ResetGeneration() => _generation = 0;

    public Entry? Find(EntryId entry) => _byId.GetValueOrDefault(entry);

    public TopicName Name { get; set; } = name;

    public IEnumerable<StoredEntry> Locate(EntryId first, EntryId last) =>
        from entry in first == last
            ? new[] { Find(first) }.OfType<Entry>()
            : _byId.Values.Where(e => e.Id.CompareTo(first) >= 0 && e.Id.CompareTo(last) <= 0)
        let place = _logs[entry.Header.Log].PlaceOf(entry.Header.Seq)
        select new StoredEntry(id, entry.Id, entry.Dot, place.Position, place.ArrivedAt);

    public TopicRecord Load() => new()
    {
        Topic = id,
        Name = Name,
        SegmentLength = segmentLength,
        OwnIncarnation = _ownIncarnation,
        Position = _position,
        PositionGaps = PositionGaps,
        Logs = [.. _logs.Values.Select(l => l.Record)],
        Islands = [.. _logs.Values.SelectMany(l => l.Islands())],
        InMemory = Name.IsInMemory ? [.. ByArrival] : [],
        Unconfirmed = _unconfirmed,
        Policies = [.. _policies],
        Erasures = [.. _erasures],
        ErasureTallies = ErasureTally.Of(
            _logs.Values.SelectMany(l => l.Tombstones.Values).Select(Erasure.Of).OfType<Erasure>(),
            _logs.Values.Select(l => l.Record)),
    };

    /// <summary>Commits a batch, after checking it: one that fails changes nothing.</summary>
    public void Commit(TopicCommit commit)
    {
        Forget(commit.Forgotten);
        Check(commit);
        Trim(commit.Logs);
        foreach (var record in commit.Logs)
        {
            var voided = LogOf(record.Log).Replace(record).ToArray();
            TakenBack += voided.Length > 0 ? 1 : 0;
            foreach (var position in voided)
            {
                _delivered.Remove(position);
                _takenBack.Add(position);
            }
        }

        foreach (var entry in commit.Entries)
        {
            var age = commit.Ages?.GetValueOrDefault(entry.Dot) ?? default;
            LogOf(entry.Header.Log).Add(entry, commit.Arrived, commit.Elapsed, age);
            _byId[entry.Id] = entry;
        }

        if (commit.LastMissed is { } missed)
        {
            _position = ForgottenTo = missed;
        }

        foreach (var placement in commit.Placements)
        {
            var (dot, position) = placement;
            _position = position;
            var log = _logs[dot.Log];
            if (log.IsDisputed(dot.Seq))
            {
                _takenBack.Add(position);
                continue;
            }

            var isLate = log.Place(dot.Seq, position) || placement.IsLate;
            _delivered.Add(position, new(position, log[dot.Seq]) { IsLate = isLate });
        }

        Keys.Write(commit);
        MessageIds.Write(commit);
        _policies.AddRange(commit.Policies.Except(_policies));
        _erasures.AddRange(commit.Erasures.IsEmpty ? [] : commit.Erasures.Except(_erasures));
        if (!commit.ErasuresDropped.IsEmpty)
        {
            _erasures.RemoveAll(commit.ErasuresDropped.ToHashSet().Contains);
        }

        foreach (var head in commit.DeletedHeads)
        {
            LogOf(head.Header.Log).DeletedHead = head;
        }

        foreach (var tombstone in commit.Tombstones)
        {
            LogOf(tombstone.Dot.Log).Tombstones[tombstone.Dot.Seq] = tombstone;
        }

        _unconfirmed = commit.Unconfirmed ?? _unconfirmed;
        _ownIncarnation = commit.OwnIncarnation ?? _ownIncarnation;
        ChangePayloads(commit);
    }

    public IEnumerable<Entry> Read(LogId log, SeqRange slots) =>
        _logs.TryGetValue(log, out var held)
            ? held.From(slots.First).TakeWhile(e => e.Header.Seq <= slots.Last)
            : [];

    public SignedHeader? FindDeletedHead(Dot dot) =>
        _logs.GetValueOrDefault(dot.Log)?.DeletedHead is { } head && head.Header.Seq == dot.Seq
            ? head
            : null;

    public IEnumerable<LogId> ErasedLogs =>
        _logs.Where(log => log.Value.Tombstones.Count > 0).Select(log => log.Key);

    public IEnumerable<Entry> ReadTombstones(LogId log, SeqRange slots) =>
        _logs.TryGetValue(log, out var held)
            ? held.Tombstones.From(slots.First).TakeWhile(e => e.Header.Seq <= slots.Last)
            : [];

    public ErasureSlot LookUpErasure(Dot dot)
    {
        var only = new SeqRange(dot.Seq, dot.Seq);
        return ErasureSlot.Of(dot, Read(dot.Log, only).FirstOrDefault()) with
        {
            Recorded = ReadTombstones(dot.Log, only).Select(Erasure.Of).FirstOrDefault(),
        };
    }

    public IEnumerable<DeliveredEntry> ReadDelivered(long after) => _delivered.From(after + 1);

    /// <inheritdoc cref="IConsumerStore.CountAfterAsync"/>
    public long CountAfter(long position) => position > _position
        ? _position - position
        : _delivered.Count - _delivered.IndexAtOrAfter(position + 1);

    /// <summary>Counts the positions that were skipped, or that a closure withdrew.</summary>
    public long CountTakenBack(long after, long last) =>
        _takenBack.GetViewBetween(after + 1, last).Count
        + PositionGaps.Within(after + 1, last).Slots;

    public IEnumerable<Segment> Survey() => _logs.Values.SelectMany(l => l.Segments);

    public Signal.StorageMeasured Measure(bool listsFinishedLogs)
    {
        var isListed = _logs.Values.ToLookup(log => listsFinishedLogs || !log.IsFinished);
        return new(id, [.. isListed[true].SelectMany(log => log.Segments)])
        {
            Ranges = isListed[true].Where(log => log.Deletable is not null)
                .ToImmutableDictionary(log => log.Record.Log, log => log.Deletable!),
            FinishedBytes = isListed[false].Sum(log => log.Tally.Bytes),
        };
    }

    public ImmutableArray<DatedEntry> ReadDates(DateQuery query) =>
        _logs.TryGetValue(query.Log, out var log)
            ? [.. Read(query.Log, query.Slots).Take(query.EntriesMax).Select(log.DateOf)]
            : [];

    public void Follow(ClockLeap leap)
    {
        _logs.Values.ToList().ForEach(log => log.Follow(leap));
        Keys.Follow(leap);
    }

    public StoreStatistics Count() => LogStatistics.Sum(_logs.Values.Select(l => l.Tally));

    private IEnumerable<Entry> ByArrival =>
        from log in _logs.Values
        from entry in log.From(1)
        orderby log.DateOf(entry).Elapsed
        select entry;

    /// <summary>Removes the entries below floors that rise with these records.</summary>
    private void Trim(ImmutableArray<LogRecord> records)
    {
        if (records.Any(RaisesFloor))
        {
            Remove([.. records.Where(RaisesFloor).SelectMany(r => _logs[r.Log].Trim(r))]);
        }
    }

    private bool RaisesFloor(LogRecord record) =>
        _logs.TryGetValue(record.Log, out var log)
        && (record.FloorMax > log.Record.FloorMax || ExpiresAgain(log.Record, record));

    /// <summary>A revocation lowers the floor, and what is then fetched again expires too.
    /// </summary>
    private bool ExpiresAgain(LogRecord before, LogRecord now) => Name.IsInMemory
        && now.Floor > before.Floor
        && now.Floor >= Math.Min(now.FloorMax, now.ClosedAt ?? long.MaxValue);

    /// <inheritdoc cref="TopicCommit.Forgotten"/>
    private void Forget(ImmutableArray<LogId> logs)
    {
        foreach (var id in logs)
        {
            if (_logs.Remove(id, out var log))
            {
                Remove([.. log.From(1).Select(entry => (entry, log.PositionOf(entry.Dot.Seq)))]);
            }
        }
    }

    /// <summary>Removes entries that their logs have dropped from the topic's indexes.</summary>
    private void Remove(List<(Entry Entry, long? Position)> gone)
    {
        gone.ForEach(g => _byId.Remove(g.Entry.Id));
        if (Name.IsInMemory && gone.Count > 0)
        {
            // Elsewhere ids and keys outlast their entries, but a memory topic is always bounded.
            var dots = gone.Select(g => g.Entry.Dot).ToHashSet();
            MessageIds.Remove(dots);
            Keys.Remove(dots);
        }

        var positions = gone.Select(g => g.Position).OfType<long>().ToHashSet();
        if (positions.Count > 0)
        {
            Forgotten += positions.Count;
            ForgottenTo = Math.Max(ForgottenTo, positions.Max());

            // Removed one by one, each would move all that come after it.
            var kept = _delivered.Where(d => !positions.Contains(d.Key)).ToList();
            _delivered.Clear();
            kept.ForEach(d => _delivered.Add(d.Key, d.Value));
        }
    }

    private void ChangePayloads(TopicCommit commit)
    {
        TakenBack += commit.Restored.IsEmpty ? 0 : 1;
        foreach (var change in commit.Erased.Concat(commit.PartlyErased)
            .Select(erasure => _logs.GetValueOrDefault(erasure.Dot.Log)?.Erase(erasure))
            .Concat(commit.Restored.Select(entry => _logs[entry.Dot.Log].Restore(entry))))
        {
            if (change is var (changed, position))
            {
                _byId[changed.Id] = changed;
                if (position is { } at)
                {
                    _delivered[at] = _delivered[at] with { Entry = changed };
                }
            }
        }
    }

    /// <summary>Throws if the batch is not one that a correct state machine can send.</summary>
    private void Check(TopicCommit commit)
    {
        CommitValidator.Check(commit, _position);
        foreach (var record in commit.Logs)
        {
            var stored = _logs.GetValueOrDefault(record.Log)?.Record;
            CommitValidator.CheckClosure(record, stored?.ClosedAt, stored?.PolicyEnd);
        }

        foreach (var dot in commit.Entries.Select(e => e.Dot))
        {
            Invariant.Holds(
                _logs.GetValueOrDefault(dot.Log)?.Holds(dot.Seq) != true,
                $"{dot} is already stored.");
        }

        foreach (var key in commit.Keys.Select(k => k.Key))
        {
            Invariant.Holds(Keys.FindOwn(key) is null, $"key {key} is already used.");
        }

        var arriving = commit.Entries.Select(e => e.Dot).ToHashSet();
        foreach (var dot in commit.Placements.Select(p => p.Dot))
        {
            var log = _logs.GetValueOrDefault(dot.Log);
            Invariant.Holds(
                arriving.Remove(dot) || (log?.Holds(dot.Seq) == true && !log.IsPlaced(dot.Seq)),
                $"{dot} is placed but not stored, or placed twice.");
        }
    }

    private MemoryLog LogOf(LogId log) =>
        _logs.TryGetValue(log, out var held) ? held : _logs[log] = new(log, segmentLength);
}
