using Akka.Event;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// Finds the tagged events that were committed after the read journal had passed their offsets.
/// </summary>
/// <param name="journal">The read journal.</param>
/// <param name="isWanted">Whether an event with the tag is one that the outbox publishes.</param>
/// <param name="tag">The tag of the outbox.</param>
/// <param name="gaps">The offsets at which such events can appear.</param>
/// <param name="streams">Runs the queries.</param>
/// <param name="log">The log of the outbox.</param>
internal sealed class LateEventSearch(
    ICurrentEventsByTagQuery journal, Predicate<EventEnvelope> isWanted, string tag,
    OutboxGaps gaps, IMaterializer streams, ILoggingAdapter log)
{
    /// <summary>
    /// How many events before an actor's next one are checked. Each costs a row, and an actor
    /// rarely stores more events without the tag so soon after a stalled commit.
    /// </summary>
    private const int PredecessorsMax = 16;

    /// <summary>Actors whose last event is remembered, in about 10 MB. Others cost a query.
    /// </summary>
    private const int ActorsMax = 100_000;

    /// <summary>Leaves most of a connection pool to the application.</summary>
    private const int ParallelQueriesMax = 4;

    private readonly Dictionary<string, long> _lastSequenceNr = new(StringComparer.Ordinal);
    private bool _hasWarned;

    /// <summary>
    /// Returns late events in the order of their offsets: those in the gaps that are due, and those
    /// that must be published before an event of the batch.
    /// </summary>
    public async Task<List<EventEnvelope>> FindAsync(
        IReadOnlyList<EventEnvelope> batch, long now, CancellationToken stop)
    {
        var hasFound = await FollowsLateEventAsync(batch, stop).ConfigureAwait(false);
        foreach (var range in gaps.TakeDue(now))
        {
            hasFound = hasFound || (await ReadAsync(range).ConfigureAwait(false)).Count > 0;
        }

        // One stalled commit can contain many events, which must keep their order.
        return hasFound && gaps.All is { } all ? await ReadAsync(all).ConfigureAwait(false) : [];
    }

    private static long OffsetOf(EventEnvelope envelope) => ((Sequence)envelope.Offset).Value;

    private bool IsLate(EventEnvelope envelope) =>
        isWanted(envelope) && gaps.Contains(OffsetOf(envelope));

    private async Task<List<EventEnvelope>> ReadAsync(OffsetRange range)
    {
        List<EventEnvelope> late = [];
        long after;
        var reached = range.After;

        // The SQL journal ends a query early if an event adapter has split an event.
        do
        {
            after = reached;
            await journal.CurrentEventsByTag(tag, Offset.Sequence(after))
                .TakeWhile(envelope => OffsetOf(envelope) < range.Before, inclusive: true)
                .RunForeach(Note, streams).ConfigureAwait(false);
        }
        while (reached > after && reached < range.Before);
        return late;

        void Note(EventEnvelope envelope)
        {
            reached = OffsetOf(envelope);
            if (reached < range.Before && IsLate(envelope))
            {
                late.Add(envelope);
            }
        }
    }

    /// <summary>
    /// An actor stores an event only after its previous one was committed, so a late event is
    /// visible by the time that its successor is read.
    /// </summary>
    private async Task<bool> FollowsLateEventAsync(
        IReadOnlyList<EventEnvelope> batch, CancellationToken stop)
    {
        var unseen = UnseenPredecessorsOf(batch);
        if (gaps.All is null || journal is not ICurrentEventsByPersistenceIdQuery actors)
        {
            return false;
        }

        var isLate = false;
        var limits = new ParallelOptions
        {
            MaxDegreeOfParallelism = ParallelQueriesMax,
            CancellationToken = stop,
        };
        try
        {
            await Parallel.ForEachAsync(unseen, limits, async (one, _) => await actors
                .CurrentEventsByPersistenceId(one.Actor, one.First, one.Last)
                .Where(envelope => envelope.Tags?.Contains(tag) is true && IsLate(envelope))
                .RunForeach(_ => isLate = true, streams).ConfigureAwait(false))
                .ConfigureAwait(false);
            return isLate;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            // An event without the tag may be unreadable, and that must not stop the outbox.
            WarnOnce(e);
            return true;
        }
    }

    /// <summary>For each actor, a range with the events that its events in the batch skip.
    /// </summary>
    private List<(string Actor, long First, long Last)> UnseenPredecessorsOf(
        IReadOnlyList<EventEnvelope> batch)
    {
        if (_lastSequenceNr.Count > ActorsMax)
        {
            _lastSequenceNr.Clear();
        }

        Dictionary<string, (long First, long Last)> unseen = new(StringComparer.Ordinal);
        foreach (var envelope in batch)
        {
            var (actor, number) = (envelope.PersistenceId, envelope.SequenceNr);
            var next = _lastSequenceNr.GetValueOrDefault(actor) + 1;
            if (number > next)
            {
                var first = unseen.TryGetValue(actor, out var earlier)
                    ? earlier.First
                    : Math.Max(next, number - PredecessorsMax);
                unseen[actor] = (first, number - 1);
            }

            _lastSequenceNr[actor] = number;
        }

        return [.. unseen.Select(actor => (actor.Key, actor.Value.First, actor.Value.Last))];
    }

    private void WarnOnce(Exception reason)
    {
        if (!_hasWarned)
        {
            _hasWarned = true;
            log.Warning(
                "The outbox cannot read the earlier events of an actor. It reads all recent events "
                + "with the tag '{0}' again instead, which is slower. {1}",
                tag, reason.Message);
        }
    }
}
