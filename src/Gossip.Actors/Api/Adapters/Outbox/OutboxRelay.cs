using Akka;
using Akka.Event;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// Reads the tagged events of a journal in batches, publishes each batch together with the late
/// events that precede it, and then stores a record of it.
/// </summary>
/// <param name="publisher">Publishes the events.</param>
/// <param name="options">The events and the topic.</param>
/// <param name="store">Stores the next record in the journal.</param>
/// <param name="watch">Is told what the outbox is waiting for.</param>
/// <param name="streams">Runs the queries.</param>
/// <param name="log">The log of the outbox.</param>
internal sealed class OutboxRelay(
    OutboxPublisher publisher, OutboxOptions options, Func<OutboxRecord, Task> store,
    OutboxWatch watch, IMaterializer streams, ILoggingAdapter log)
{
    /// <summary>How often an outbox without events checks whether gaps are due.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private static readonly EventEnvelope Tick = new(Offset.NoOffset(), "", 0, "", 0, []);

    private readonly OutboxGaps _gaps = new(options.LateCommitWindow);

    /// <summary>If it is null, no gaps are kept.</summary>
    private LateEventSearch? _search;
    private JournalProbe? _probe;
    private OutboxProgress _progress = OutboxProgress.Start;
    private long _sequenceNr;
    private volatile bool _hasFoundEvents;

    public bool HasFoundEvents => _hasFoundEvents;

    /// <summary>Publishes events until something fails.</summary>
    /// <param name="journal">The read journal.</param>
    /// <param name="records">The stored records that are still needed, in order.</param>
    /// <param name="sequenceNr">The number of the last record.</param>
    /// <param name="stop">Ends the work.</param>
    public async Task RunAsync(
        IEventsByTagQuery journal, IReadOnlyList<OutboxRecord> records, long sequenceNr,
        CancellationToken stop)
    {
        _search = SearchIn(journal);
        Resume(records, sequenceNr);
        if (journal is ICurrentEventsByTagQuery current)
        {
            _probe = new(() => Unread(current.CurrentEventsByTag), watch, streams, options.Time);
            if (records is [.., { IsVersion1: true }])
            {
                await RepeatFormerBatchAsync(current, stop).ConfigureAwait(false);
            }
        }

        watch.HasUnreadAsync = () => _probe?.HasUnreadAsync() ?? Task.FromResult(watch.HasWork);
        await Unread(journal.EventsByTag)
            .KeepAlive(TickInterval, () => Tick)
            .Via(BatchPublisher.Collect<EventEnvelope>())
            .Via(new UnsupervisedCall<List<EventEnvelope>, Done>(async batch =>
            {
                batch.RemoveAll(envelope => ReferenceEquals(envelope, Tick));
                await RelayAsync(batch, followsVersion1: false, stop).ConfigureAwait(false);
                return Done.Instance;
            }))
            .RunWith(Sink.Ignore<Done>(), streams)
            .ConfigureAwait(false);
        throw new InvalidOperationException("The read journal has ended its query.");
    }

    private static List<(EventEnvelope Event, OutboxProgress Place)> WithPlaces(
        OutboxProgress place, List<EventEnvelope> events) =>
        events.ConvertAll(envelope => (envelope, place = place.Next(envelope.Offset)));

    /// <summary>An event adapter may tag every event, including the outbox's own records.</summary>
    private bool IsWanted(EventEnvelope envelope) =>
        envelope.PersistenceId != options.PersistenceId;

    private LateEventSearch? SearchIn(IEventsByTagQuery journal)
    {
        if (options.LateCommitWindow == TimeSpan.Zero)
        {
            return null;
        }

        if (journal is ICurrentEventsByTagQuery current)
        {
            return new(current, IsWanted, options.Tag, _gaps, streams, log);
        }

        log.Warning(
            "The outbox '{0}' cannot look for events that are committed late, because its read "
            + "journal does not implement ICurrentEventsByTagQuery. Set LateCommitWindow to "
            + "zero to accept that.",
            options.Name);
        return null;
    }

    private void Resume(IReadOnlyList<OutboxRecord> records, long sequenceNr)
    {
        _sequenceNr = sequenceNr;
        _progress = records is [.., var last] ? last.Progress : OutboxProgress.Start;
        if (_search is null)
        {
            return;
        }

        foreach (var record in records)
        {
            _gaps.Open(record.Gaps, record.SequenceNr, record.Time);
            _gaps.Fill(record.Late);
        }
    }

    /// <summary>The events of a query that follow the progress.</summary>
    private Source<EventEnvelope, NotUsed> Unread(
        Func<string, Offset, Source<EventEnvelope, NotUsed>> query)
    {
        var (resumed, place) = (_progress, _progress.Rewound);
        var last = OffsetRange.NumberOf(resumed.Last);
        return query(options.Tag, resumed.After).Where(IsWanted).Where(envelope =>
        {
            place = place.Next(envelope.Offset);

            // An event before the last one is late, and is found through its gap.
            return !resumed.Includes(place) && !(OffsetRange.NumberOf(envelope.Offset) < last);
        });
    }

    /// <summary>
    /// Release 0.2.0 may have published one more batch than it recorded, on a node whose messages
    /// have not arrived here yet.
    /// </summary>
    private async Task RepeatFormerBatchAsync(
        ICurrentEventsByTagQuery journal, CancellationToken stop)
    {
        watch.IsQuerying = true;
        var batch = await Unread(journal.CurrentEventsByTag).Take(BatchPublisher.MessagesMax)
            .RunWith(Sink.Seq<EventEnvelope>(), streams).ConfigureAwait(false);
        await RelayAsync([.. batch], followsVersion1: true, stop).ConfigureAwait(false);
    }

    private async Task RelayAsync(
        List<EventEnvelope> batch, bool followsVersion1, CancellationToken stop)
    {
        var now = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        OffsetRange[] gaps = _search is null
            ? []
            : [.. OffsetRange.Between([_progress.Last, .. batch.Select(one => one.Offset)])];
        _gaps.Open(gaps, _sequenceNr + 1, now);
        watch.IsQuerying = true;
        var late = await FindLateAsync(batch, now, stop).ConfigureAwait(false);
        watch.IsQuerying = false;
        _gaps.CloseExpired();
        if (batch.Count == 0 && late.Count == 0 && !followsVersion1)
        {
            _probe?.StartIfDue();
            return;
        }

        _probe?.Postpone();
        _hasFoundEvents = true;
        watch.BeginBatch(_sequenceNr);
        var read = WithPlaces(_progress, batch);
        var events = late.Count == 0
            ? read
            : [.. WithPlaces(OutboxProgress.Start, late).Concat(read).OrderBy(e => e.Event.Offset)];
        await publisher.PublishAsync(events, followsVersion1, stop).ConfigureAwait(false);

        long[] filled = [.. late.Select(one => ((Sequence)one.Offset).Value).Distinct()];
        _gaps.Fill(filled);
        _progress = read.Count == 0 ? _progress : read[^1].Place;
        _sequenceNr++;
        await store(new(
            _sequenceNr, _progress, now, _gaps.OldestRecord ?? _sequenceNr, gaps, filled))
            .ConfigureAwait(false);
    }

    private async Task<List<EventEnvelope>> FindLateAsync(
        List<EventEnvelope> batch, long now, CancellationToken stop)
    {
        if (_search is null)
        {
            return [];
        }

        var late = await _search.FindAsync(batch, now, stop).ConfigureAwait(false);
        if (late.Count > 0)
        {
            log.Warning(
                "The outbox '{0}' found {1} events that were committed after the read journal had "
                + "passed them, and publishes them now. The first is event {2} of '{3}'. If the "
                + "database can stall for more than {4}, raise LateCommitWindow.",
                options.Name, late.Count, late[0].SequenceNr, late[0].PersistenceId,
                options.LateCommitWindow);
        }

        return late;
    }
}
