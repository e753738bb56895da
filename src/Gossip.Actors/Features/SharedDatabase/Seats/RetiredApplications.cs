using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Makes an application that will never run again leave all its topics, so that its limits no
/// longer keep their entries.
/// </summary>
internal sealed partial class RetiredApplications(
    NodeContext node, StoreAccess storage, SharedStore store, SeatLease lease, SeatWatch watch,
    NodeFacts facts, TopicLeaving leaving)
{
    /// <summary>A few topics show what is at stake, and there can be thousands.</summary>
    private const int NamesMax = 5;

    /// <summary>Returns the number of topics that the application has left.</summary>
    /// <exception cref="GossipException">removal-refused, force-required, store-…, stopped.
    /// </exception>
    public async Task<int> ForgetAsync(string application, bool force, CancellationToken stop)
    {
        await storage.DoAsync(_ => lease.RefreshAsync(stop)).ConfigureAwait(false);
        var view = watch.View with { List = lease.List };
        var seats = view.List.Seats.Where(seat => seat.Application == application).ToList();
        ThrowUnlessRetired(application, seats, view);
        var topics = await storage
            .AskAsync(_ => store.AskAsync(session => ReadTopics(session, application), stop))
            .ConfigureAwait(false);

        // Only an instance that has a topic imports the messages that single old seats have.
        var hasOldSeats = seats.Exists(view.List.IsOld);
        var lost = topics.FindAll(
            each => each.IsOnlyCopy || (hasOldSeats && facts.DeliveryOf(each.Topic.Id) is null));
        if (!force && lost.Count > 0)
        {
            var names = lost.Select(each => $"'{each.Topic.Name}'").Distinct().ToList();
            var others = names.Count > NamesMax ? $" and {names.Count - NamesMax} more" : "";
            throw new GossipException(
                "force-required",
                $"The application '{application}' was not forgotten, because that can delete "
                + $"messages of {string.Join(", ", names.Take(NamesMax))}{others} that no other "
                + "one has. To accept this, repeat with --force (force=true in the HTTP API).");
        }

        foreach (var seat in seats.Where(seat => topics.Exists(topic => topic.Seat == seat.Id)))
        {
            var own = topics.Where(topic => topic.Seat == seat.Id).Select(topic => topic.Topic);
            await storage.DoAsync(_ => EmptyAsync(seat, [.. own], stop)).ConfigureAwait(false);
        }

        var count = topics.DistinctBy(topic => topic.Topic.Id).Count();
        Forgotten(node.Logger, application, count);
        await storage.DoAsync(_ => leaving.DeleteLeftAsync(stop)).ConfigureAwait(false);
        return count;
    }

    private static GossipException Refused(string application, string reason) => new(
        "removal-refused",
        $"The application '{application}' cannot be forgotten, because {reason}.");

    private static void ThrowUnlessRetired(string application, List<Seat> seats, SeatView view)
    {
        if (seats.Count == 0)
        {
            var known = view.List.Seats.Select(seat => $"'{seat.Application}'").Distinct();
            throw Refused(
                application,
                "this database has no such application. It has "
                + string.Join(", ", known.Order(StringComparer.Ordinal)));
        }

        if (seats.Find(seat => seat.Id == view.Own.Id || !view.IsVacant(seat)) is { } running)
        {
            throw Refused(application, $"it is running in seat {running.Id}. Stop it first");
        }

        if (seats.Exists(view.List.IsTooNew))
        {
            throw Refused(application, "a newer release has run it. Use that release");
        }
    }

    [LoggerMessage(
        1690, LogLevel.Information,
        "Forgot the application '{application}', which has left {topics} topics.")]
    private static partial void Forgotten(ILogger logger, string application, int topics);

    private List<(long Seat, TopicRef Topic, bool IsOnlyCopy)> ReadTopics(
        SqlSession session, string application) =>
    [
        .. session
            .Rows(
                "SELECT j.seat, j.id, j.name, "
                + "EXISTS(SELECT 1 FROM logs WHERE topic = j.number AND payloads > 0) "
                + "AND NOT EXISTS(SELECT 1 FROM seat_topics o "
                + "WHERE o.number = j.number AND o.application <> ?2) "
                + "FROM seat_topics j JOIN topics t ON t.number = j.number "
                + "WHERE t.network = ?1 AND j.application = ?2 ORDER BY j.name",
                node.Options.Network, application)
            .Select(row => (
                row.GetInt64(0),
                new TopicRef(new(SqlRowMapper.Id(row, 1).Hash), new(row.GetText(2))),
                row.GetBoolean(3))),
    ];

    /// <summary>Takes the seat first, because its last occupant may only have lost its connection.
    /// </summary>
    private async Task EmptyAsync(Seat seat, List<TopicRef> topics, CancellationToken stop)
    {
        Invariant.Holds(seat.Id != lease.Own.Id, "an instance never empties its own seat");
        var taken = seat.Format < Seat.OneStoreFormat
            ? null
            : await lease.Registry.TryTakeAsync(seat, SeatUse.Borrow, stop).ConfigureAwait(false)
                ?? throw Refused(seat.Application, $"seat {seat.Id} was just taken. Try again");
        try
        {
            await store
                .ChangeAsync(
                    session => topics.ForEach(t => SharedLeaving.Remove(session, seat.Id, t)),
                    stop)
                .ConfigureAwait(false);
        }
        finally
        {
            await (taken is null ? Task.CompletedTask : lease.ReleaseAsync(taken))
                .ConfigureAwait(false);
        }
    }
}
