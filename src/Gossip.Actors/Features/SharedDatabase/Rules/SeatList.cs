using System.Collections.Immutable;

namespace Gossip.Actors.Features.SharedDatabase.Rules;

/// <summary>The seats of one network at one moment, and the rules for taking them.</summary>
/// <param name="Seats">The seats of all applications.</param>
/// <param name="ServerUptime">
/// For how long the database server has run, or since this instance's last reconnect to it.
/// </param>
/// <param name="Format">The schema version that this release writes.</param>
internal sealed record SeatList(ImmutableArray<Seat> Seats, TimeSpan ServerUptime, int Format)
{
    /// <summary>
    /// How long others wait for an instance that does not renew its seat. It outlasts the time that
    /// instances need to reconnect to a restarted server, and the time that the server needs to end
    /// the sessions of a machine that has vanished.
    /// </summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    /// <summary>A wait for silent seats ends by then, even if their instances keep stalling.
    /// </summary>
    public static readonly TimeSpan SilenceWaitMax = Lease + TimeSpan.FromSeconds(10);

    /// <summary>Instances renew every second. Peers drop a silent node after about as long.
    /// </summary>
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(8);

    /// <summary>Such a taking lasts for a moment. A starting instance ends a longer one.</summary>
    private static readonly TimeSpan BorrowedWaitMax = TimeSpan.FromSeconds(5);

    /// <summary>It outlasts a failover of a managed database.</summary>
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(10);

    /// <summary>An instance notices the loss of its seat, and ends its handlers, by then.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(5);

    public static SeatList Empty { get; } = new([], default, 0);

    /// <summary>The server's time of day, in Unix milliseconds.</summary>
    public long ServerTime { get; init; }

    public Seat? Find(long id) => Seats.FirstOrDefault(seat => seat.Id == id);

    public Seat? Find(Did did) => Seats.FirstOrDefault(seat => seat.Did == did);

    /// <summary>
    /// An occupant keeps its seat while it has its lock. A free lock decides nothing soon after a
    /// restart of the server, which frees all of them. Any other holder has nothing to lose, so its
    /// taking ends with the lease.
    /// </summary>
    public SeatState StateOf(Seat seat)
    {
        var hasExpired = !seat.IsLocked || seat.SinceRenewal >= Lease;
        var isBorrowed = seat.Claim.Instance != seat.Occupant;
        return seat.IsReleased ? SeatState.Vacant
            : isBorrowed ? (hasExpired ? SeatState.Vacant : SeatState.Borrowed)
            : hasExpired && ServerUptime >= Lease
                ? (seat.IsLocked ? SeatState.Frozen : SeatState.Vacant)
            : seat.IsLocked && seat.SinceRenewal < SilentAfter ? SeatState.Held
            : SeatState.Silent;
    }

    /// <summary>Whether an instance runs in a seat, or has only just fallen silent.</summary>
    public bool IsAwaited(Seat seat) => StateOf(seat) is SeatState.Held or SeatState.Silent;

    public bool IsUnoccupied(Seat seat) => StateOf(seat) is SeatState.Vacant or SeatState.Borrowed;

    /// <summary>Whether the last occupant of a seat may still be handling messages.</summary>
    /// <remarks>
    /// Neither a free lock nor the end of the lease shows that it is gone, because it may be
    /// reconnecting after an outage of which a new instance knows nothing.
    /// </remarks>
    public bool MayRun(Seat seat) => seat.Claim.Instance == seat.Occupant
        ? !seat.IsReleased && (seat.SinceUse < OutageMax || IsAwaited(seat))
        : seat.SinceUse < OutageMax && seat.SinceRenewal < NoticeTime;

    /// <summary>Lists who may run in the other seats; null if the own seat is in doubt.</summary>
    /// <param name="own">The seat of this instance.</param>
    /// <param name="uptime">For how long this instance has run in it.</param>
    public IReadOnlyList<Did>? FindOccupants(Seat own, TimeSpan uptime) =>
        !IsStillHeld(own) || (own.IsTakenOver && uptime < NoticeTime)
            ? null
            :
            [
                // The last progress of an old seat counts only when it has been imported.
                .. from seat in Seats
                   where seat.Id != own.Id
                       && (MayRun(seat) || (IsOld(seat) && seat.SinceUse < NoticeTime))
                   select seat.Did,
            ];

    /// <summary>
    /// Lists the seats in which release 0.5.0 runs. It cannot connect to this release, so both
    /// would run every consumer group.
    /// </summary>
    public IEnumerable<Seat> FindOutdated() =>
        Seats.Where(seat => seat.HasOutdatedHolder && IsAwaited(seat));

    /// <summary>
    /// Lists those that an earlier list had too. One list can be wrong, because the server frees
    /// the locks of a closing session one after the other.
    /// </summary>
    public IEnumerable<Seat> FindStillOutdated(SeatList earlier) => FindOutdated()
        .Where(seat => earlier.FindOutdated().Any(seen => seen.Claim == seat.Claim));

    public bool IsTooNew(Seat seat) => seat.Format > Format;

    /// <summary>
    /// Whether a seat has tables of its own, as in release 0.6.0. Such a seat is imported and never
    /// taken, and its instance is a member like one with a disk.
    /// </summary>
    public bool IsOld(Seat seat) => seat.Format < Math.Min(Format, Seat.OneStoreFormat);

    /// <summary>Whether a seat has not been taken since it was seen, and is still unoccupied.
    /// </summary>
    public bool IsStillUnoccupied(Seat seen) =>
        Find(seen.Id) is { } seat && seat.Claim == seen.Claim && IsUnoccupied(seat);

    /// <summary>Whether nobody has taken a seat from its holder.</summary>
    public bool IsStillHeld(Seat taken) =>
        Find(taken.Id) is { IsReleased: false } seat && seat.Claim == taken.Claim;

    /// <summary>Whether a later taking has replaced a claim. An old list never says so.</summary>
    public bool IsSuperseded(Did peer, SeatClaim claim) =>
        Find(peer) is { } seat && seat.Claim != claim && seat.Claim.Number >= claim.Number;

    /// <summary>Decides what a starting instance does next.</summary>
    /// <param name="application">The application of the instance.</param>
    /// <param name="waited">For how long the instance has been asking.</param>
    public SeatChoice Choose(string application, TimeSpan waited)
    {
        // Only a renewal shows that an instance is alive. Without one, it soon counts as gone.
        if (FindOutdated().MinBy(seat => seat.SinceRenewal) is { } outdated)
        {
            return outdated.SinceRenewal < waited
                ? new SeatChoice.Refuse(outdated)
                : new SeatChoice.Wait();
        }

        var own = Seats.Where(seat => seat.Application == application && !IsTooNew(seat)).ToList();
        var free = own.Where(seat => IsUnoccupied(seat) && !IsOld(seat));
        if (free.MinBy(seat => (seat.SinceUse, seat.Id)) is { } lastUsed)
        {
            return StateOf(lastUsed) == SeatState.Borrowed && waited < BorrowedWaitMax
                ? new SeatChoice.Wait()
                : new SeatChoice.Take(lastUsed);
        }

        // A seat that is soon vacant has the publish keys and the actors' events of its instance.
        // That includes an old one, because only a new seat can inherit them.
        return own.Exists(seat => StateOf(seat) == SeatState.Silent) && waited < SilenceWaitMax
            ? new SeatChoice.Wait()
            : new SeatChoice.Create();
    }
}

/// <summary>What a starting instance does to get a seat.</summary>
internal abstract record SeatChoice
{
    private SeatChoice()
    {
    }

    public sealed record Take(Seat Seat) : SeatChoice;

    public sealed record Create : SeatChoice;

    public sealed record Wait : SeatChoice;

    public sealed record Refuse(Seat Outdated) : SeatChoice;
}
