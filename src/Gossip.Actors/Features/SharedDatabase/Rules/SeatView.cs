using System.Collections.Immutable;

namespace Gossip.Actors.Features.SharedDatabase.Rules;

/// <summary>
/// What a running instance knows about the other seats at one moment. It decides which of them the
/// instance dials and waits for.
/// </summary>
/// <param name="List">The seats.</param>
/// <param name="Own">The seat of this instance, with the time for which it had been unused.</param>
/// <param name="AsOf">When the instance asked for the list, by its monotonic clock.</param>
internal sealed record SeatView(SeatList List, Seat Own, TimeSpan AsOf)
{
    /// <summary>A service that scales down at night finds its seats again in the morning.</summary>
    public static readonly TimeSpan DeleteAfter = TimeSpan.FromDays(1);

    /// <summary>An instance that reaches the database has a new view every second.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(3);

    /// <summary>Whether this instance has started far enough to connect to the others.</summary>
    public bool IsDialing { get; init; }

    /// <summary>How far this instance's clock is ahead of the server's, in milliseconds.</summary>
    public long ClockLead { get; init; }

    /// <summary>If so, a starting instance need not wait for a member to confirm its clock.
    /// </summary>
    public bool AgreesWithServerClock => Math.Abs(ClockLead) < ClockJudge.Tolerance;

    /// <summary>
    /// Whether the instance must look for members with disks as a new node does. Nobody may have
    /// met them since its seat was last used.
    /// </summary>
    public bool IsOutdated => Own.SinceUse > SeatList.Lease;

    /// <summary>The claims with which peers are connected.</summary>
    public ImmutableHashSet<SeatClaim> Connected { get; init; } = [];

    /// <summary>Since when each occupant could have been connected, but was not.</summary>
    public ImmutableDictionary<SeatClaim, (TimeSpan Since, bool WasMet)> Unreached
    { get; private init; } = [];

    /// <summary>The same in the previous view, because a topic learns of a connection later.
    /// </summary>
    private ImmutableDictionary<SeatClaim, (TimeSpan Since, bool WasMet)> UnreachedBefore
    { get; init; } = [];

    /// <summary>The keys of the seats that were deleted while this instance was running.</summary>
    private ImmutableHashSet<Did> Deleted { get; init; } = [];

    /// <summary>The other seats in which an instance runs, or is expected back soon.</summary>
    public IEnumerable<Seat> Occupied => Others.Where(seat => !IsAway(seat));

    /// <summary>The other seats that are vacant, or whose instances are frozen.</summary>
    public IEnumerable<Seat> Away => Others.Where(IsAway);

    public IEnumerable<Seat> Frozen => Away.Where(seat => !List.IsUnoccupied(seat));

    public IEnumerable<Seat> Vacant => Others.Where(IsVacant);

    /// <summary>The other seats whose instances are connected, but do not renew them.</summary>
    public IEnumerable<Seat> CutOff =>
        Others.Where(seat => IsConnected(seat) && List.StateOf(seat) != SeatState.Held);

    private IEnumerable<Seat> Others => List.Seats.Where(seat => seat.Id != Own.Id);

    /// <summary>Whether the instance has lately been unable to read the list.</summary>
    public bool IsCutOff(TimeSpan now) => now - AsOf > AgeMax;

    /// <summary>Returns this view with what the previous one knew about absent occupants.</summary>
    public SeatView After(SeatView? previous) => this with
    {
        Unreached = Occupied.Where(seat => !IsConnected(seat)).DistinctBy(seat => seat.Claim)
            .ToImmutableDictionary(seat => seat.Claim, seat => FindAbsence(seat, previous)),
        UnreachedBefore = previous?.Unreached ?? [],
        Deleted = previous?.Deleted.Union(
            previous.List.Seats.Select(seat => seat.Did).Except(List.Seats.Select(s => s.Did)))
            ?? [],
    };

    /// <summary>Returns since when a peer that has just connected had been running unreached.
    /// </summary>
    public TimeSpan? FindUnreachedSince(Did peer) => Unreached.Concat(UnreachedBefore)
        .Where(absence => absence.Key == List.Find(peer)?.Claim)
        .Min(absence => (TimeSpan?)absence.Value.Since);

    /// <summary>Whether a key is that of a seat with which this node catches up.</summary>
    public bool IsReadable(Did peer) =>
        List.Find(peer) is { } seat && !List.IsTooNew(seat) && !List.IsOld(seat);

    /// <summary>
    /// An occupant that is connected has only lost the database. It must be able to continue in its
    /// seat.
    /// </summary>
    public bool IsVacant(Seat seat) => List.IsUnoccupied(seat) && !IsConnected(seat);

    /// <summary>Whether nobody waits for a seat, because it is vacant or frozen.</summary>
    public bool IsAway(Seat seat) => !List.IsAwaited(seat) && !IsConnected(seat);

    /// <summary>The same for a key, which can also be that of a seat that has been deleted.
    /// </summary>
    public bool IsAway(Did peer) =>
        List.Find(peer) is { } seat ? IsAway(seat) : Deleted.Contains(peer);

    public bool IsConnected(Seat seat) =>
        seat.Claim.Instance == seat.Occupant && Connected.Contains(seat.Claim);

    /// <summary>
    /// An absence counts only while a connection is possible. It is not while either instance is
    /// starting, has stalled, or cannot read the other's address.
    /// </summary>
    private (TimeSpan Since, bool WasMet) FindAbsence(Seat seat, SeatView? previous)
    {
        if (previous is null || !previous.Unreached.TryGetValue(seat.Claim, out var absence))
        {
            return (AsOf, previous?.Connected.Contains(seat.Claim) == true);
        }

        var couldConnect = IsDialing && !previous.IsCutOff(AsOf)
            && seat.Address.Length > 0 && List.StateOf(seat) == SeatState.Held;
        return couldConnect ? absence : absence with { Since = AsOf };
    }
}
