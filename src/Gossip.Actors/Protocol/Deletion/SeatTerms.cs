using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// What one seat keeps of a topic in a shared store. The seat stores it, so that the other
/// instances delete nothing that it still needs.
/// </summary>
/// <param name="Occupant">The instance that has written it. A later one may have other settings.
/// </param>
/// <param name="Traits">How the seat uses the topic.</param>
internal sealed record SeatTerms(long Occupant, SeatTraits Traits)
{
    /// <summary>Stands for a compaction that keeps no covered entry.</summary>
    public static readonly KeepBounds KeepsNothing = new(TimeSpan.FromMilliseconds(1), 0);

    /// <inheritdoc cref="AppliedLimits.Sparing"/>
    public KeepBounds Chosen { get; init; }

    /// <summary>All limits of the topic together.</summary>
    public KeepBounds Effective { get; init; }

    /// <summary>The quota of all topics together; 0 if there is none, or the topic is protected.
    /// </summary>
    public long NodeBytes { get; init; }

    /// <inheritdoc cref="GossipRetentionOptions.Grace"/>
    public TimeSpan Grace { get; init; }

    /// <inheritdoc cref="GossipRetentionOptions.MessageIdWindow"/>
    public TimeSpan IdWindow { get; init; }

    public ImmutableArray<SeatHold> Holds { get; init; } = [];

    /// <summary>The named subscriptions that the instance reads. It only has copies of the others.
    /// </summary>
    public ImmutableArray<string> Subscriptions { get; init; } = [];

    /// <inheritdoc cref="GossipRetentionOptions.Archives"/>
    public ImmutableArray<Did> Archives { get; init; } = [];

    /// <summary>The position up to which a running purge deletes; 0 if there is none.</summary>
    public long PurgesUpTo { get; init; }

    /// <summary>Whether the seat alone would ever delete an entry.</summary>
    public bool IsBounded => Effective.IsBounded || NodeBytes > 0 || Has(SeatTraits.DeletesExpired);

    public bool Has(SeatTraits trait) => (Traits & trait) != 0;

    public SeatHold? Find(HoldKind kind) => Holds.FirstOrDefault(hold => hold.Kind == kind);
}

/// <summary>The values are stored.</summary>
[Flags]
internal enum SeatTraits
{
    None = 0,

    /// <summary>The application has read the topic at some time.</summary>
    Reads = 1,

    /// <summary>The application has published to it at some time.</summary>
    Publishes = 2,

    /// <summary>A setting or a library says how much to keep, even if that is everything.</summary>
    HasOwnLimit = 4,

    Protects = 8,

    /// <summary>A peer outside the database may have the topic, or want it.</summary>
    HasOutsidePeers = 16,

    /// <summary>It computes a state from the topic's history.</summary>
    Replays = 32,

    DeletesExpired = 64,
    DeletesIdleLogs = 128,
}

/// <summary>
/// The values are stored. Entities and unsent entries hold only topics with an owner, which a seat
/// cannot have.
/// </summary>
internal enum HoldKind
{
    /// <summary>Topic actors have not saved their state beyond the floors.</summary>
    Actors = 1,

    /// <summary>No snapshot of latest values covers more.</summary>
    Latest = 2,

    /// <summary>A topic actor has skipped messages there, whose types it did not know.</summary>
    Replay = 3,

    /// <summary>A parked topic actor needs what follows the position. There are no floors.
    /// </summary>
    Parked = 4,
}

/// <summary>The floors up to which one kind of reader has released the logs of a topic.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Floors">Nothing is released of a log that is not listed.</param>
internal sealed record SeatHold(HoldKind Kind, ImmutableSortedDictionary<LogKey, long> Floors)
{
    /// <summary>Creates a hold that releases nothing.</summary>
    public SeatHold(HoldKind kind)
        : this(kind, ImmutableSortedDictionary<LogKey, long>.Empty)
    {
    }

    /// <summary>For actors, the position of the floors. For a replay, the time at which it ends.
    /// </summary>
    public long End { get; init; }

    public static SeatHold Of(HoldKind kind, IEnumerable<LogId> logs, Func<LogId, long> floorOf) =>
        new(kind, logs.Select(log => (Log: log, Floor: floorOf(log))).Where(log => log.Floor > 1)
            .ToImmutableSortedDictionary(log => LogKey.Of(log.Log), log => log.Floor));

    public long FloorOf(LogId log) => Floors.GetValueOrDefault(LogKey.Of(log), 1);
}

/// <summary>What the store says about a seat that has a topic.</summary>
internal readonly record struct SeatTermsRow(long Seat, string Application, SeatTerms? Terms);

/// <summary>A seat that has a topic.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Application">Its application.</param>
/// <param name="IsRunning">Whether an instance may be reading the topic in it.</param>
/// <param name="Terms">Null if its instance has not stored any, or not yet.</param>
/// <param name="Stored">The terms that are stored, also by an earlier instance.</param>
internal sealed record TopicSeat(
    long Id, string Application, bool IsRunning, SeatTerms? Terms, SeatTerms? Stored);
