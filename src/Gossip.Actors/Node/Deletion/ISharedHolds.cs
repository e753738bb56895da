using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// The part of <see cref="ISiblings"/> that keeps this node from deleting what they still need.
/// Thread-safe.
/// </summary>
internal interface ISharedHolds
{
    /// <inheritdoc cref="StoreClock.Jumps"/>
    long ClockJumps { get; }

    /// <summary>Whether a key is that of a present or former seat.</summary>
    bool IsSeat(Did key);

    /// <summary>Whether the limits of all seats delete entries, even if this node has none.
    /// </summary>
    bool IsBounded(TopicId topic);

    /// <summary>Returns what the siblings add to the last measurement of a topic.</summary>
    SharedMeasurement Describe(Signal.StorageMeasured measured);

    /// <summary>Call it before a topic starts, because the first member may offer to skip history.
    /// </summary>
    Task PrepareAsync(TopicRef topic, CancellationToken stop);

    /// <summary>
    /// Returns the time before which no application recognizes a message id any more. It is not
    /// later than the server's clock allows.
    /// </summary>
    /// <param name="now">The time by this node's clock.</param>
    /// <param name="stop">Cancels the read.</param>
    Task<long> FindIdWindowStartAsync(long now, CancellationToken stop);

    /// <summary>Adds the holds of the siblings to a measurement, and notes their limits.</summary>
    /// <param name="measured">It must have this node's own holds.</param>
    /// <param name="jumps"><see cref="ClockJumps"/> before the measurement began.</param>
    /// <param name="stop">Cancels the read.</param>
    Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, long jumps, CancellationToken stop);

    /// <summary>
    /// Lowers floors to what every sibling has released. Returns none if the limits or a clock have
    /// changed since the measurement, or if a topic actor has come to rest.
    /// </summary>
    Task<ImmutableArray<Dot>> ClipAsync(
        TopicId topic, ImmutableArray<Dot> floors, CancellationToken stop);
}
