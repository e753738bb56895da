using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>Records that a seat has everything that a vacant one has in some topics.</summary>
/// <param name="Occupant">The instance that had run last in the vacant seat.</param>
/// <param name="Topics">The topics that were replicated.</param>
internal sealed record SeatReading(long Occupant, ImmutableHashSet<TopicName> Topics)
{
    /// <summary>A later occupant can have added anything.</summary>
    public bool Covers(Seat seat, TopicName topic) =>
        seat.Occupant == Occupant && Topics.Contains(topic);
}
