using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>Finds what the other seats would lose in a purge.</summary>
internal sealed class SharedPurges(StoreAccess storage, OtherSeats others, SeatRetention retention)
    : ISharedPurges
{
    public Task AwaitSnapshotsAsync(TopicId topic, long position, CancellationToken stop) =>
        storage.DoAsync(_ => retention.AwaitSnapshotsAsync(topic, position, stop));

    public async Task CatchUpAsync(TopicId topic)
    {
        if (others.CatchUp.Covers(topic))
        {
            await others.CatchUp.CatchUpAsync(topic).ConfigureAwait(false);
            await others.CatchUp.MergeGroupsAsync(topic).ConfigureAwait(false);
        }
    }

    public async Task<string?> FindRefusalAsync(TopicId topic, CancellationToken stop)
    {
        var terms = await ReadAsync(topic, stop).ConfigureAwait(false);
        return terms.Others.Select(FindRefusal).FirstOrDefault(reason => reason is not null);
    }

    public async Task<List<string>> FindLossesAsync(TopicId topic, CancellationToken stop)
    {
        var terms = await ReadAsync(topic, stop).ConfigureAwait(false);
        var rows = await storage
            .AskAsync(
                _ => others.Store.AskAsync(s => SqlSeatTerms.ReadSubscriptions(s, topic), stop))
            .ConfigureAwait(false);
        var running = terms.Seats.Where(seat => seat.IsRunning).ToList();
        var subscriptions =
            from row in rows
            where row.Seat != others.View!.Own.Id && !TopicMarks.IsHidden(row.Reader.Name)
                && !RetentionHolds.IsAnyHold(row.Reader.Name)
            let application = others.View!.List.Find(row.Seat)?.Application
            group row by (Application: application, row.Reader.Name) into seats
            select (seats.Key.Application, seats.Key.Name, Position: FindPosition(seats));

        List<string> reasons = [];
        foreach (var (application, name, position) in subscriptions)
        {
            if (position is { } read
                && await storage.AskAsync(all => all.CountAfterAsync(topic, read, stop))
                    .ConfigureAwait(false) is > 0 and var unread)
            {
                reasons.Add(
                    $"subscription '{name}' of '{application}' has not acknowledged {unread} of "
                    + "its entries");
            }
        }

        reasons.AddRange(terms.Others.Where(seat => seat.Stored?.Has(SeatTraits.Replays) == true)
            .Select(seat => $"the topic actors of '{seat.Application}' could not read them again")
            .Distinct());
        return reasons;

        // Each running instance reads for itself. One that starts continues from the furthest seat,
        // but every seat has side effects of its own.
        long? FindPosition(
            IGrouping<(string? Application, string Name), (long Seat, ConsumerOffset Reader)> seats)
        {
            var own = rows.Where(row => row.Seat == others.View!.Own.Id
                && seats.Key == (others.View.Own.Application, row.Reader.Name));
            return TopicMarks.Is(seats.Key.Name, TopicMarks.Effects)
                ? seats.Min(row => row.Reader.Position)
                : seats.Where(row => running.Exists(seat => seat.Id == row.Seat))
                    .Min(row => (long?)row.Reader.Position)
                ?? (own.Any() ? null : seats.Max(row => row.Reader.Position));
        }
    }

    private Task<TopicTerms> ReadAsync(TopicId topic, CancellationToken stop) =>
        storage.AskAsync(_ => others.Holds.ReadAsync(topic, stop));

    private string? FindRefusal(TopicSeat seat) => seat.Stored switch
    {
        null when seat.Application == others.View!.Own.Application => null,
        null when seat.IsRunning =>
            "an instance of another application has just joined it. Try again in a few seconds",
        null => $"it is unknown whether '{seat.Application}' protects it. Start that application, "
            + "or forget it if it is retired",
        var terms when terms.Has(SeatTraits.Protects) =>
            $"gossip.retention.protected of '{seat.Application}' names it",
        var terms when terms.Find(HoldKind.Latest) is not null =>
            $"the latest values of '{seat.Application}' are computed from its entries",
        _ => null,
    };
}
