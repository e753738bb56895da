using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// The one list of the consumers and peers for which the general limits spare entries. It asks its
/// sources in each sweep, and ends the holds against quotas of those that have stayed away.
/// </summary>
internal sealed class HolderList(
    NodeContext node, IEntryStore store, CarriedTopics topics, IReadOnlyList<IHolderSource> sources)
{
    private static readonly Hold Everything = new(null);

    private readonly ConcurrentDictionary<TopicId, ConcurrentDictionary<string, HolderRecord>>
        _records = new();

    private volatile bool _hasStarted;

    /// <summary>Call it when the node has loaded its consumers and the peers that it knows.
    /// </summary>
    public void Start() => _hasStarted = true;

    /// <summary>Forgets a topic that was left; the store already has.</summary>
    public void Forget(TopicId topic) => _records.TryRemove(topic, out _);

    /// <summary>Adds the holds to a measurement. Nothing is released while they are unknown.
    /// </summary>
    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, CancellationToken stop)
    {
        try
        {
            return _hasStarted && topics.FindReport(measured.Topic) is { Limits: not null } report
                ? measured with
                {
                    Holds = [.. await ListAsync(measured, report, stop).ConfigureAwait(false)],
                }
                : measured with { Holds = [Everything] };
        }
        catch (Exception e) when (e is GossipException or StoreException
            || (e is InvariantException && topics.IsStopped(measured.Topic)))
        {
            // The store and the state machines report their own faults.
            return measured with { Holds = [Everything] };
        }
    }

    private static bool HasDeletable(Signal.StorageMeasured measured) =>
        measured.Ranges?.Values.Any(range => range.Floor < range.FloorMost) == true
        || measured.Segments.Any(segment => segment.CanGo || segment.IdleFloor > 0);

    /// <summary>Returns the causes other than chosen limits for which entries may be deleted.
    /// </summary>
    private DeletionCause FindCauses(Signal.StorageMeasured measured, AppliedLimits limits) =>
        limits.IsProtected || !HasDeletable(measured) ? DeletionCause.None
        : node.Options.HasSeat || node.Options.Retention.BytesMax > 0 || limits.OfNode.IsBounded
            || measured.Compaction?.KeepsNothing == false ? DeletionCause.General
        : measured.Compaction is null ? DeletionCause.None
        : DeletionCause.Compaction;

    private async Task<List<Hold>> ListAsync(
        Signal.StorageMeasured measured, Signal.TopicCarried report, CancellationToken stop)
    {
        var (topic, causes) = (measured.Topic, FindCauses(measured, report.Limits!));
        if (causes == DeletionCause.None)
        {
            Forget(topic);
            return [Everything];
        }

        var records = _records.GetOrAdd(topic, _ => new());
        var rows = await store.ReadersAsync(topic, stop).ConfigureAwait(false);
        var survey = new HolderSurvey(report, measured, causes, rows, records);
        List<Sighting> found = [];
        foreach (var source in sources)
        {
            found.AddRange(await source.ListAsync(survey, stop).ConfigureAwait(false));
        }

        List<Hold> holds = [];
        foreach (var sighting in found)
        {
            var hold = await WeighAsync(survey, sighting, stop).ConfigureAwait(false);
            holds.Add(measured.Ranges is null && hold.After > 0
                ? await InSlotsAsync(topic, hold, stop).ConfigureAwait(false)
                : hold);
        }

        string[] marks =
            [.. holds.Select(hold => hold.Holder).OfType<Holder>().Select(HolderRecord.MarkOf)];
        records.Keys.Except(marks).ToList().ForEach(gone => records.TryRemove(gone, out _));
        foreach (var mark in
            rows.Select(row => row.Name).Where(HolderRecord.IsOfConsumer).Except(marks))
        {
            await TryAsync(store.RemoveReaderAsync(topic, mark, stop)).ConfigureAwait(false);
        }

        return holds;
    }

    /// <summary>Records a sighting, and returns what its holder may still hold.</summary>
    private async Task<Hold> WeighAsync(
        HolderSurvey survey, Sighting sighting, CancellationToken stop)
    {
        var (topic, hold) = (survey.Topic.Id, sighting.Hold);
        if (hold.Holder is not { } holder)
        {
            Invariant.Holds(!hold.RefusesPublishes, "a hold that refuses publishes has a holder");
            return hold;
        }

        // A consumer that is unknown here and has already lost entries was most likely abandoned.
        // It must not stop a topic that is at its quota when a node joins or is upgraded.
        var stored = survey.FindMark(holder);
        var isAbandoned = stored is null && !sighting.IsPresent && (sighting.IsOvertaken
            ?? (await store.HistoryAsync(topic, stop).ConfigureAwait(false)).ForgottenTo
                > hold.After);
        var hours = survey.RecordOf(holder).CountAbsence(
            isAbandoned ? HolderRecord.HoursMax : stored?.Payloads ?? 0, sighting,
            node.Now.Elapsed);
        Invariant.Holds(hours == 0 || !sighting.IsPresent, "a present holder keeps its hold");
        var mark = new ConsumerOffset(HolderRecord.MarkOf(holder), sighting.Confirmed)
        {
            Payloads = hours,
        };
        if (mark != stored)
        {
            await TryAsync(store.WriteReaderAsync(topic, mark, stop)).ConfigureAwait(false);
        }

        return hours < HolderRecord.HoursMax
            ? hold
            : hold with { Against = hold.Against & DeletionCause.Age };
    }

    /// <summary>An application's own store does not tell retention the positions of entries.
    /// </summary>
    private async Task<Hold> InSlotsAsync(TopicId topic, Hold hold, CancellationToken stop)
    {
        var slots = await IOrderIndex.Of(store, topic).SlotsAfterAsync(topic, hold.After, stop)
            .ConfigureAwait(false);
        var first = slots.ToLookup(each => each.Log, each => (long?)each.Slots.First);
        return hold with
        {
            FirstOf = log => (first[log].Min(), hold.FirstOf(log)) is ({ } one, { } other)
                ? Math.Max(one, other)
                : null,
        };
    }

    /// <summary>Retention must continue on a full disk. A missing mark only holds more.</summary>
    private static async Task TryAsync(Task write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The store reports its own faults.
        }
    }
}
