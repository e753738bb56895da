using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Keeps retention from entries that entities need. A hold is the named subscription
/// <c>entities/TYPE</c>: it is in every backup, people see it, and can remove it with the class.
/// It exists from the first stored event of the class on, whether the class runs here or not.
/// Nothing goes but what each holder has released since this node started.
/// </summary>
internal sealed class RetentionHolds(NodeFacts? facts = null)
{
    public const string Prefix = TopicMarks.EntityHold;

    /// <summary>The hold of classes beyond the limit. Only an operator can remove it.</summary>
    public const string AnyClass = Prefix + "*";

    /// <summary>Most holds that events create in one topic: any writer can invent classes.
    /// </summary>
    private const int ClassesMax = 256;

    private readonly ConcurrentDictionary<(TopicId, string), Func<LogId, long>> _released = new();
    private readonly ConcurrentDictionary<(TopicId, string), bool> _known = new();

    /// <summary>The holds of each topic in which the last sweep found held segments.</summary>
    private readonly ConcurrentDictionary<TopicId, string[]> _blocking = new();

    /// <summary>The holds of latest-value topics, which apply first.</summary>
    public LatestHolds Latest { get; } = new();

    /// <summary>Null unless the store is shared.</summary>
    public ISharedHolds? Shared => facts?.Siblings?.Holds;

    /// <summary>The consumers and peers that need entries. It is set while the node is built.
    /// </summary>
    public HolderList? Holders { get; set; }

    /// <summary>Whether a subscription is the hold of an entity class.</summary>
    public static bool IsHold(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether a subscription is the hold of an entity class or of latest values.
    /// </summary>
    public static bool IsAnyHold(string name) => IsHold(name) || name == LatestHolds.Name;

    /// <summary>Creates the holds that a commit needs. Call it before the commit.</summary>
    public async Task NoteAsync(TopicCommit commit, IEntryStore store, CancellationToken stop)
    {
        var topic = commit.Topic;
        var types = commit.Entries.Concat(commit.Restored).SelectMany(EntityClasses.In);
        await HoldAsync(topic, types, store, stop).ConfigureAwait(false);
        if (commit.Logs.Any(log => !log.Lost.IsEmpty && IsOwned(log.Log)))
        {
            await MarkAsync(topic, RemovalMarks.AnyClass, store, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Removes a subscription. If it is a hold, a new event creates it again.</summary>
    public async Task RemoveAsync(
        TopicId topic, string name, IEntryStore store, CancellationToken stop)
    {
        if (IsHold(name)
            && await store.FindReaderAsync(topic, name, stop).ConfigureAwait(false) is not null)
        {
            await MarkAsync(topic, RemovalMarks.Of(name), store, stop).ConfigureAwait(false);
        }

        if (!TopicMarks.IsHidden(name))
        {
            await store.RemoveReaderAsync(topic, name, stop).ConfigureAwait(false);
            _known.TryRemove((topic, name), out _);
        }
    }

    /// <summary>Forgets a topic that was left, so that a later join creates its holds again.
    /// </summary>
    public void Forget(TopicId topic)
    {
        _blocking.TryRemove(topic, out _);
        Holders?.Forget(topic);
        foreach (var hold in _known.Keys.Concat(_released.Keys).Where(key => key.Item1 == topic))
        {
            _known.TryRemove(hold, out _);
            _released.TryRemove(hold, out _);
        }
    }

    /// <summary>Sets the last slot of each log that a class does not need.</summary>
    public void Release(TopicId topic, string type, Func<LogId, long> headOf) =>
        _released[(topic, Prefix + type)] = headOf;

    /// <summary>
    /// Returns the holds that keep entries from retention, and whose class has not run since this
    /// node started. They release nothing until an operator acts.
    /// </summary>
    public IEnumerable<string> WithoutClass(TopicId topic) => _blocking.GetValueOrDefault(topic, [])
        .Where(name => !_released.ContainsKey((topic, name)));

    /// <summary>Marks the segments that are held as staying.</summary>
    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, IEntryStore store, CancellationToken stop)
    {
        measured = await Latest.ApplyAsync(measured, store, stop).ConfigureAwait(false);
        var (topic, segments) = measured;
        (string Name, Func<LogId, long> HeadOf)[] holds = [];
        var hadEntities = false;
        if (measured.Ranges?.Count > 0 || segments.Any(s => s.CanGo || MayGoWhenIdle(s)))
        {
            await SearchOnceAsync(measured, store, stop).ConfigureAwait(false);
            holds = await HoldsAsync(topic, store, stop).ConfigureAwait(false);
            hadEntities = holds.Length > 0
                || await RemovalMarks.NamesClassAsync(topic, store, stop).ConfigureAwait(false);
        }

        foreach (var (name, _) in segments.Any(s => s.CanGo && !IsHeld(s)) ? holds : [])
        {
            await MarkAsync(topic, RemovalMarks.Of(name), store, stop).ConfigureAwait(false);
        }

        _blocking[topic] = segments.Any(IsHeld) ? [.. holds.Select(hold => hold.Name)] : [];
        return measured with
        {
            Segments =
            [
                .. segments.Select(s => IsHeld(s) ? s with { CanGo = false }
                    : holds.Length > 0 ? s with { IdleFloor = 0 }
                    : s),
            ],

            // Entities, also those of earlier releases, recognize deleted events by such a floor.
            KeepsWholeSegments = hadEntities,
            HeldBytes = segments.Where(IsHeld).Sum(segment => segment.Bytes),
        };

        bool IsHeld(Segment segment) =>
            segment.CanGo && holds.Any(hold => segment.FloorAbove > hold.HeadOf(segment.Log));
    }

    /// <summary>
    /// Whether an entry has part of a checkpoint that no settled one has replaced: it may be all
    /// that is left of some events. Until the policy is loaded, any log may have one.
    /// </summary>
    public async Task<bool> IsNeededAsync(
        Entry entry, PolicyView? policy, IEntryStore store, CancellationToken stop)
    {
        var (topic, (log, seq)) = (entry.SignedHeader.Topic, entry.Dot);
        return policy?.CheckpointGrants.Contains(log.Invitation) is not false
            && entry.Payloads.Any(p => p.Headers.Any(h => h.Key == Payload.CheckpointHeader))
            && (await HoldsAsync(topic, store, stop).ConfigureAwait(false))
                .Any(hold => hold.HeadOf(log) < seq);
    }

    private static bool MayGoWhenIdle(Segment segment) =>
        segment.IdleFloor > 0 && !IsOwned(segment.Log);

    private static bool IsOwned(LogId log) => log.Invitation != InvitationId.None;

    /// <summary>
    /// Creates holds for the events that an earlier release stored without one. It is done only
    /// once, so that a hold that an operator removes stays removed.
    /// </summary>
    private async Task SearchOnceAsync(
        Signal.StorageMeasured measured, IEntryStore store, CancellationToken stop)
    {
        var (topic, segments) = measured;
        var logs = segments.Select(segment => segment.Log).Where(IsOwned).Distinct().ToArray();
        if (logs.Length == 0
            || await store.FindReaderAsync(topic, TopicMarks.SearchedEntities, stop)
                .ConfigureAwait(false) is not null)
        {
            return;
        }

        // The measurement leaves out the logs of which one entry is left.
        var all = await store.SurveyAsync(topic, stop).ConfigureAwait(false);
        foreach (var log in logs.Union(all.Select(segment => segment.Log).Where(IsOwned)))
        {
            var next = 1L;
            await foreach (var entry in
                store.ScanAsync(topic, log, next, Dot.SeqMax, stop).ConfigureAwait(false))
            {
                await HoldAsync(topic, EntityClasses.In(entry), store, stop).ConfigureAwait(false);
                var seq = entry.Header.Seq;
                if (seq != next && seq == segments[0].Length.FloorAt(seq))
                {
                    await MarkAsync(topic, RemovalMarks.AnyClass, store, stop)
                        .ConfigureAwait(false);
                }

                next = seq + 1;
            }
        }

        await MarkAsync(topic, TopicMarks.SearchedEntities, store, stop).ConfigureAwait(false);
    }

    private async Task HoldAsync(
        TopicId topic, IEnumerable<string> types, IEntryStore store, CancellationToken stop)
    {
        // The holds are read once: a writer can name another class in each payload.
        HashSet<string>? holds = null;
        foreach (var type in types.Where(type => !_known.ContainsKey((topic, Prefix + type))))
        {
            holds ??= (await store.ReadersAsync(topic, stop).ConfigureAwait(false))
                .Select(reader => reader.Name).Where(IsHold).ToHashSet();
            var name = holds.Count < ClassesMax || holds.Contains(Prefix + type)
                ? Prefix + type
                : AnyClass;
            holds.Add(name);
            await MarkAsync(topic, name, store, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Creates a subscription at position 0, unless it exists.</summary>
    private async Task MarkAsync(
        TopicId topic, string name, IEntryStore store, CancellationToken stop)
    {
        if (!_known.ContainsKey((topic, name))
            && await store.FindReaderAsync(topic, name, stop).ConfigureAwait(false) is null)
        {
            await store.WriteReaderAsync(topic, new(name, 0), stop).ConfigureAwait(false);
        }

        _known[(topic, name)] = true;
    }

    private async Task<(string Name, Func<LogId, long> HeadOf)[]> HoldsAsync(
        TopicId topic, IEntryStore store, CancellationToken stop) =>
    [
        .. from reader in await store.ReadersAsync(topic, stop).ConfigureAwait(false)
           where IsHold(reader.Name)
           select (reader.Name, _released.GetValueOrDefault((topic, reader.Name), _ => 0)),
    ];
}
