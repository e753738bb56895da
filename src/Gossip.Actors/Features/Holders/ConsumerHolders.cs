using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.SharedDatabase.Retention;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Holders;

/// <summary>Finds what the groups, named subscriptions and topic actors have not finished.
/// </summary>
internal sealed class ConsumerHolders(
    NodeFrame frame, GroupsFeature groups, TopicActorsFeature actors, OtherSeats? others)
    : IHolderSource
{
    private readonly NodeFacts _facts = frame.Facts;
    private readonly SubscriptionReaders _leases = frame.Outputs.Readers;
    private readonly ReaderWatch _readers = frame.Outputs.ReaderWatch;

    public async Task<List<Sighting>> ListAsync(HolderSurvey survey, CancellationToken stop)
    {
        var topic = survey.Topic.Id;
        if (others?.Holds.Find(topic) is not { } terms)
        {
            return [.. ListGroups(survey), .. ListSubscriptions(survey), .. ListActors(survey)];
        }

        // Only the database knows the groups of an application that is not running.
        await others.CatchUp.MergeGroupsAsync(topic).WaitAsync(stop).ConfigureAwait(false);
        var (store, seats) = (others.Store, terms.ListApplications());
        var places = await store
            .AskAsync(session => SeatSubscriptions.ReadPlaces(session, topic, seats), stop)
            .ConfigureAwait(false);
        return
        [
            .. ListGroups(survey), .. ListSubscriptions(terms, places), .. ListActors(terms),
            .. ListParkedActors(terms),
        ];
    }

    private static bool IsSubscription(string name) =>
        !TopicMarks.IsHidden(name) && !RetentionHolds.IsAnyHold(name);

    private static Sighting At(Holder holder, long position, bool isPresent) =>
        new(new(holder) { After = position }, isPresent) { Progress = position };

    /// <summary>
    /// Each instance that reads a subscription has a position of its own. The copies in the other
    /// seats are replaced when an instance starts there, so they hold nothing.
    /// </summary>
    private static IEnumerable<Sighting> ListSubscriptions(
        TopicTerms terms, List<(string Application, long? Seat, ConsumerOffset Place)> places) =>
        from row in places
        where IsSubscription(row.Place.Name)
        where row.Seat is null || terms.Seats.Any(seat => seat.Id == row.Seat && seat.IsRunning
            && seat.Terms?.Subscriptions.Contains(row.Place.Name) == true)
        group row by (row.Application, row.Place.Name) into rows
        select At(
            new(HolderKind.Subscription, rows.Key.Name) { Application = rows.Key.Application },
            rows.Min(row => row.Place.Position), rows.Any(row => row.Seat is not null));

    /// <summary>Those of running instances delay each deletion: see <see cref="SeatReleases"/>.
    /// </summary>
    private static IEnumerable<Sighting> ListActors(TopicTerms terms) =>
        from seat in terms.Seats
        let saved = seat.Terms?.Find(HoldKind.Actors)
        where saved is not null
        group (seat.IsRunning, Saved: saved) by seat.Application into seats
        let first = seats.First()
        select new Sighting(
            new(new(HolderKind.Application, seats.Key))
            {
                FirstOf = log => first.IsRunning ? null : first.Saved.FloorOf(log),
            },
            first.IsRunning)
        {
            IsOvertaken = false,
        };

    private static IEnumerable<Sighting> ListParkedActors(TopicTerms terms) =>
        from seat in terms.Seats
        let parked = seat.Terms?.Find(HoldKind.Parked)
        where parked is not null
        group parked.End by seat.Application into ends
        select At(new(HolderKind.Actor) { Application = ends.Key }, ends.Min(), isPresent: false);

    /// <summary>The groups of MQTT's shared subscriptions hold nothing: any client can add one.
    /// </summary>
    private IEnumerable<Sighting> ListGroups(HolderSurvey survey)
    {
        var topic = survey.Topic.Id;
        foreach (var view in groups.Directory.In(topic).Select(known => known.View)
            .Where(view => view.State.Exists && view.Id.ExpectsDeadLetters))
        {
            var delivered = _facts.DeliveryOf(topic)?.Clock ?? VectorClock.Zero;
            var waiting = groups.Reader.WaitingFor(view.Id, view.State);
            var first = survey.Logs.ToDictionary(log => log, log => Math.Min(
                delivered.Get(log) + 1,
                waiting.Find(LogKey.Of(log))?.Steps[0].From.Seq ?? long.MaxValue));
            var hold = new Hold(new(HolderKind.Group, view.Id.Name))
            {
                FirstOf = log => first[log],
            };
            yield return new(hold, view.Workers.Any(worker => worker.Role != WorkerRole.None))
            {
                Progress = view.State.Progress,
                IsOvertaken = !groups.Reader.Delivered(topic).Except(view.State.Progress)
                    .Except(groups.Reader.Readable(topic)).IsEmpty,
            };
        }
    }

    /// <summary>Side effects rarely save their position while they pass other nodes' entries.
    /// </summary>
    private IEnumerable<Sighting> ListSubscriptions(HolderSurvey survey) =>
        from row in survey.Rows
        where IsSubscription(row.Name)
        let passed = _readers.PositionOf(ReaderKind.SideEffects, survey.Topic.Name, row.Name)
        select At(
            new(HolderKind.Subscription, row.Name), Math.Max(row.Position, passed),
            passed > 0 || _leases.ListUsed(survey.Topic.Id).Contains(row.Name));

    /// <summary>An actor that is not attached yet needs all entries after its last snapshot.
    /// </summary>
    private IEnumerable<Sighting> ListActors(HolderSurvey survey) =>
    [
        .. actors.Stored.AreAwaitedIn(survey.Topic.Name) ? [new(new(null), false)]
            : Array.Empty<Sighting>(),
        .. from actor in actors.In(survey.Topic.Id)
           let now = actor.Now
           let isParked = now.State == TopicActorState.Parked
           select At(
               new(HolderKind.Actor, actor.Name), isParked ? now.Position : actor.Position,
               !isParked),
    ];
}
