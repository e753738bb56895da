using Gossip.Actors.Features.SharedDatabase.Import;
using Gossip.Actors.Features.SharedDatabase.Retention;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// What an instance knows about the other seats of its database. It is the part of the shared
/// database on which the core and the other features rely, and <see cref="SeatUpkeep"/> keeps it up
/// to date. Thread-safe.
/// </summary>
internal sealed class OtherSeats : ISiblings
{
    private readonly NodeFacts _facts;
    private readonly Pulse _views = new();

    private OtherSeats(NodeFrame frame, SeatLease lease, TopicConditions conditions)
    {
        (_facts, Lease) = (frame.Facts, lease);
        Store = (SharedStore)frame.Storage.Features.Database!;
        Import = SeatImport.Create(frame, this);
        CatchUp = new(frame, this, conditions);
        Holds = new(frame.Node, this, frame.Facts, frame.Topics);
    }

    public SeatLease Lease { get; }

    public SharedStore Store { get; }

    /// <summary>Null unless the database is in PostgreSQL.</summary>
    public SeatImport? Import { get; }

    public SeatCatchUp CatchUp { get; }

    public SharedHolds Holds { get; }

    /// <summary>Null until <see cref="StartStage.Store"/> has read the list of seats.</summary>
    public SeatView? View { get; private set; }

    /// <summary>Completes with the next view, about every second while the database works.
    /// </summary>
    public Task NextView => _views.Next;

    /// <summary>Null until <see cref="StartStage.Store"/> has read the notes.</summary>
    public OutsideContacts? Outside { get; set; }

    /// <summary>Whether a former member has a disk, or had a seat that has been deleted.</summary>
    public bool RemembersSeatlessMember => !_facts.Members.Remembered.All(Includes);

    public IEnumerable<Did> Keys => View?.List.Seats.Select(seat => seat.Did) ?? [];

    public bool AnyRuns => View?.Occupied.Any() == true;

    public IEnumerable<Did> Unconnected => View is not { } view ? [] :
        from seat in view.Occupied
        where seat.Application == view.Own.Application && !view.IsConnected(seat)
        where view.List.StateOf(seat) == SeatState.Held
        select seat.Did;

    public bool ConfirmsClock => View?.AgreesWithServerClock == true;

    public bool WasLongAway => View?.IsOutdated == true;

    public bool AreOutsidersServices => Outside?.AreAllServices == true;

    public bool HaveMetNoDisk =>
        Outside is { HasMetDisk: false } notes && (notes.HasWatched || !RemembersSeatlessMember);

    ISharedHolds ISiblings.Holds => Holds;

    /// <summary>Returns null unless the node runs in a seat.</summary>
    public static OtherSeats? Add(NodeFrame frame, SeatLease? lease, TopicConditions conditions)
    {
        if (lease is null)
        {
            return null;
        }

        var seats = new OtherSeats(frame, lease, conditions);
        frame.Roles.Add<ISiblings>(seats);
        frame.Roles.Add<ITopicPreparation>(seats.CatchUp);
        return seats;
    }

    /// <summary>The list that has admitted a peer can be newer than the view.</summary>
    public static bool Includes(Did peer, SeatList latest, SeatView? view) =>
        (latest.Find(peer) ?? view?.List.Find(peer)) is not null;

    public void Show(SeatView view)
    {
        View = view;
        _views.Beat();
    }

    public bool Includes(Did peer) => Includes(peer, Lease.List, View);

    public bool IsAway(Did peer) => View?.IsAway(peer) == true;

    public bool HasOwnTables(Did peer) =>
        Lease.List is var list && list.Find(peer) is { } seat && list.IsOld(seat);

    public bool IsReadDirectly(Did peer, TopicId topic) =>
        View?.IsReadable(peer) == true && CatchUp.Covers(topic) && !Store.IsApart(topic, peer);

    public bool AreAloneIn(TopicId topic) => Outside?.IsOnlyInThisDatabase(topic) == true
        && (_facts.HoldingsOf(topic)?.Copies ?? []).All(copy => Includes(copy.Did));

    /// <summary>
    /// The lowest running seat stands in for a vacant one. If two that are not connected both do,
    /// readers hide the second copies.
    /// </summary>
    public bool StandsInFor(Did peer, TopicId topic) => View is { } view
        && view.Vacant.Any(seat => seat.Did == peer)
        && !view.Occupied.Any(seat => seat.Id < view.Own.Id
            && _facts.HoldingsOf(topic)?.Copies.Any(copy => copy.Did == seat.Did) == true);

    public TimeSpan? FindUnreachedSince(Did peer) => View?.FindUnreachedSince(peer);

    public SiblingStage StageOf(TopicId topic) => CatchUp.StageOf(topic);

    public Task CatchUpAsync(TopicId topic) => CatchUp.CatchUpAsync(topic);

    public bool IsCurrent(TopicId topic, TimeSpan resumedAt, TimeSpan askInterval) =>
        CatchUp.IsCurrent(topic, resumedAt, askInterval);
}
