namespace Gossip.Actors.Features.SharedDatabase.Rules;

/// <summary>
/// Decides which seats have a say in the retention of a topic in a shared store. Those are the
/// running seats of each application, or the one in which an absent application has run last.
/// </summary>
internal sealed class TopicTerms
{
    /// <summary>These traits describe an application, and never end.</summary>
    public const SeatTraits Lasting = SeatTraits.Reads | SeatTraits.Publishes;

    /// <summary>
    /// A frozen instance continues where it stood, so its holds outlast a stay at a breakpoint. But
    /// they must not fill the disk.
    /// </summary>
    private static readonly TimeSpan FrozenWaitMax = TimeSpan.FromHours(1);

    private readonly SeatView _view;
    private readonly ILookup<string, TopicSeat> _applications;

    /// <param name="rows">The seats that have the topic, with what they have stored.</param>
    /// <param name="view">The seats as this node knows them.</param>
    public TopicTerms(IEnumerable<SeatTermsRow> rows, SeatView view)
    {
        _view = view;
        _applications = rows.Select(Describe)
            .ToLookup(seat => seat.Application, StringComparer.Ordinal);
        Seats = [.. _applications.SelectMany(Choose)];
        var counted = Seats.Where(seat => !IsMerePublisher(seat)).ToList();
        Counted = counted.Count > 0 ? counted : Seats;
        Own = Seats.FirstOrDefault(seat => seat.Id == view.Own.Id);
    }

    /// <summary>The seats that stand for their applications.</summary>
    public IReadOnlyList<TopicSeat> Seats { get; }

    /// <summary>The same without mere publishers, unless there are no others.</summary>
    public IReadOnlyList<TopicSeat> Counted { get; }

    /// <summary>Null if this node's seat does not have the topic.</summary>
    public TopicSeat? Own { get; }

    public IEnumerable<TopicSeat> Others => Seats.Where(seat => seat != Own);

    /// <summary>Whether retention would delete entries, if the seats that start agreed.</summary>
    public bool MayDelete => Counted.All(seat => seat.Terms?.IsBounded != false);

    /// <summary>Nothing is deleted while the terms of a seat are unknown.</summary>
    public SharedLimits Limits => Own?.Terms is null || Counted.Any(seat => seat.Terms is null)
        ? SharedLimits.None
        : SharedLimits.Of(Own, Counted);

    /// <summary>The holds of other seats that retention must treat like its own.</summary>
    public IEnumerable<SeatHold> Holds =>
        from seat in Others
        from hold in seat.Terms?.Holds ?? []
        where hold.Kind switch
        {
            HoldKind.Actors or HoldKind.Parked => false,

            // A node that returns begins with the snapshot on which this one relies.
            HoldKind.Latest => seat.IsRunning || Own?.Terms?.Find(HoldKind.Latest) is null,
            _ => hold.End > _view.List.ServerTime,
        }
        select hold;

    /// <summary>
    /// The holds of running topic actors. They move on as soon as deletion has reached them, so
    /// they only delay it, and a quota must not take other entries in their place.
    /// </summary>
    public IEnumerable<SeatHold> ActorHolds => Seats.Where(seat => seat.IsRunning)
        .Select(seat => seat.Terms?.Find(HoldKind.Actors)).OfType<SeatHold>();

    /// <summary>
    /// The holds of topic actors that are parked or not running. Retention plans around them, so a
    /// plan is void when there is a new one.
    /// </summary>
    public IEnumerable<(long Seat, HoldKind Kind, long End)> RestingHolds =>
        from seat in Seats
        from hold in seat.Terms?.Holds ?? []
        where hold.Kind == HoldKind.Parked || (hold.Kind == HoldKind.Actors && !seat.IsRunning)
        select (seat.Id, hold.Kind, hold.End);

    /// <summary>Whether another application may compute a state from the topic's history.</summary>
    public bool MayBeReplayedByOthers => Others.Any(
        seat => seat.Terms?.Has(SeatTraits.Replays) ?? seat.Application != _view.Own.Application);

    /// <summary>The application of each seat that has the topic.</summary>
    public Dictionary<long, string> ListApplications() =>
        _applications.SelectMany(seats => seats).ToDictionary(s => s.Id, s => s.Application);

    /// <summary>Returns the traits that any seat of an application has ever recorded.</summary>
    public SeatTraits LastingTraitsOf(string application) => Lasting & _applications[application]
        .Aggregate(SeatTraits.None, (all, seat) => all | (seat.Stored?.Traits ?? default));

    /// <summary>Whether another seat keeps entries that are beyond some limits.</summary>
    public bool IsWantedBeyond(KeepBounds bounds) => Counted.Any(
        seat => seat != Own && seat.Terms is { } terms && bounds.AreShorterThan(terms.Effective));

    /// <summary>Lists the other applications that keep what this node would delete.</summary>
    public IEnumerable<TopicSeat> FindOverriding() =>
        from seat in Counted
        where seat.Application != _view.Own.Application
        where Own?.Terms is { IsBounded: true } own
            && (seat.Terms is { } other ? IsShorter(own, other) : !seat.IsRunning)
        select seat;

    /// <summary>
    /// Whether it is this node's turn to delete. A deletion costs the same whatever its size, so
    /// the running instances take turns instead of each deleting a little in every sweep.
    /// </summary>
    public bool HasTurn(long round)
    {
        var running = Seats.Select(seat => seat.Id).Intersect(_view.Occupied.Select(s => s.Id))
            .Append(_view.Own.Id).Order().ToList();
        return running[(int)(round % running.Count)] == _view.Own.Id;
    }

    private static bool IsShorter(SeatTerms own, SeatTerms other) => !other.IsBounded
        || own.Effective.AreShorterThan(other.Effective)
        || (own.Has(SeatTraits.DeletesExpired) && !other.Has(SeatTraits.DeletesExpired));

    private bool IsMerePublisher(TopicSeat seat) =>
        seat.Terms?.Has(SeatTraits.HasOwnLimit | SeatTraits.Protects | SeatTraits.HasOutsidePeers)
            == false
        && LastingTraitsOf(seat.Application) == SeatTraits.Publishes;

    /// <summary>A seat that this node does not know yet has just been created.</summary>
    private TopicSeat Describe(SeatTermsRow row)
    {
        var (id, application, stored) = row;
        if (_view.List.Find(id) is not { } seat)
        {
            return new(id, application, IsRunning: true, Terms: null, stored);
        }

        var isRunning = id == _view.Own.Id || _view.List.MayRun(seat)
            || (_view.List.StateOf(seat) == SeatState.Frozen && seat.SinceUse < FrozenWaitMax);
        var isOutdated = isRunning && stored?.Occupant != seat.Occupant;
        return new(id, seat.Application, isRunning, isOutdated ? null : stored, stored);
    }

    private IEnumerable<TopicSeat> Choose(IEnumerable<TopicSeat> application) =>
        application.Any(seat => seat.IsRunning)
            ? application.Where(seat => seat.IsRunning)
            : application
                .OrderBy(seat => (seat.Terms is null, _view.List.Find(seat.Id)!.SinceUse, seat.Id))
                .Take(1);
}
