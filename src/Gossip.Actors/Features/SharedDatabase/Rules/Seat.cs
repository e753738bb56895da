namespace Gossip.Actors.Features.SharedDatabase.Rules;

/// <summary>One node's identity in a shared database, as the list of seats shows it.
/// </summary>
/// <param name="Id">Its number in the list, which is never used again.</param>
/// <param name="Did">The node's key.</param>
/// <param name="Application">The only application whose instances may run as this node.</param>
internal sealed record Seat(long Id, Did Did, string Application)
{
    /// <summary>The address of an occupant that accepts only links through the database.</summary>
    public const string LinkOnly = "none";

    /// <summary>
    /// The format of a seat that has no tables of its own. It is far above the versions of those
    /// tables, so that an instance which needs them leaves the seat alone.
    /// </summary>
    public const int OneStoreFormat = 100;

    /// <summary>Who has taken the seat last, to run in it or to change its rows.</summary>
    public SeatClaim Claim { get; init; }

    /// <summary>The instance that has run in the seat last.</summary>
    public long Occupant { get; init; }

    /// <summary>How many instances have run in the seat.</summary>
    public long Runs { get; init; }

    /// <summary>Whether the holder has given it back.</summary>
    public bool IsReleased { get; init; }

    /// <summary>Whether this instance has taken it from one that may have been running.</summary>
    public bool IsTakenOver { get; init; }

    /// <summary>Whether the holder is connected to the database.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Whether the holder is connected, and runs release 0.5.0.</summary>
    public bool HasOutdatedHolder { get; init; }

    /// <summary>The time since the holder's last renewal, by the database's clock.</summary>
    public TimeSpan SinceRenewal { get; init; }

    /// <summary>The time since the occupant's last renewal, by the database's clock.</summary>
    public TimeSpan SinceUse { get; init; }

    /// <summary>
    /// Where the occupant can be dialed, or <see cref="LinkOnly"/>. It is empty while the occupant
    /// accepts no connections.
    /// </summary>
    public string Address { get; init; } = "";

    public bool Listens => Address is not ("" or LinkOnly);

    /// <summary>
    /// <see cref="OneStoreFormat"/>, or the schema version of the seat's own tables. That is 0
    /// until they exist.
    /// </summary>
    public int Format { get; init; }

    /// <summary>Changes when the occupant joins or leaves a topic.</summary>
    public long TopicsVersion { get; init; }

    public string DescribeOccupant() =>
        $"The instance of '{Application}' in seat {Id}{(Listens ? $" ({Address})" : "")}";
}

internal enum SeatState
{
    /// <summary>An instance runs in it.</summary>
    Held,

    /// <summary>Its instance has not been heard from, but may still return.</summary>
    Silent,

    /// <summary>
    /// Its instance has been silent for the whole lease, but its session is alive. It keeps the
    /// seat, and nobody waits for it.
    /// </summary>
    Frozen,
    Vacant,

    /// <summary>It is vacant, and another instance has taken it to remove topics from it.</summary>
    Borrowed,
}
