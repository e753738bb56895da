using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Keeps the events of topic actors in a seat. Every event is an array of bytes.</summary>
internal sealed class SeatJournal : AsyncWriteJournal
{
    /// <summary>Publishes wait while the writer reads a page.</summary>
    private const int PageEventsMax = 128;

    private readonly SeatPersistence _seat = Context.System.GetExtension<SeatPersistence>();

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr,
        long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        var range = new ActorRange(persistenceId, fromSequenceNr, toSequenceNr);
        for (var left = max; left > 0;)
        {
            var count = Math.Min(left, PageEventsMax);
            var page = await _seat
                .ReadAsync(session => SqlActorRows.ReadEvents(session, range, count), default)
                .ConfigureAwait(false);
            page.ForEach(row => recoveryCallback(
                new Persistent(row.Bytes, row.Seq, persistenceId, timestamp: row.Created)));
            if (page.Count < count)
            {
                return;
            }

            range = range with { FirstSeq = page[^1].Seq + 1 };
            left -= page.Count;
        }
    }

    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        _seat.ReadAsync(
            session => SqlActorRows.FindLastEvent(session, persistenceId), cancellationToken);

    /// <returns>Null, which means that no event was rejected.</returns>
    protected override async Task<IImmutableList<Exception>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var events = messages
            .SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload).ToList();
        await _seat.WriteAsync(
            session => events.ForEach(next => SqlActorRows.AddEvent(
                session, next.PersistenceId,
                new(next.SequenceNr, (byte[])next.Payload, next.Timestamp))),
            cancellationToken).ConfigureAwait(false);
        return null;
    }

    protected override Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        Task.FromException(new NotSupportedException("Topic actors never delete their events."));
}
