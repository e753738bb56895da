namespace Gossip.Actors;

/// <summary>The messages on this node that a consumer has not finished.</summary>
/// <param name="Messages">
/// Their number. It includes messages that the consumer will pass over because of its filter.
/// </param>
/// <param name="Age">
/// The time since the oldest of them was published, by its author's clock; zero if there are none.
/// </param>
public sealed record Backlog(long Messages, TimeSpan Age)
{
    internal static readonly Backlog None = new(0, TimeSpan.Zero);

    /// <summary>
    /// Whether the backlog was too long to count at once, so that the figures are extrapolated from
    /// a part of it. Each further request continues the count.
    /// </summary>
    public bool IsEstimate { get; init; }

    internal long Seconds => (long)Age.TotalSeconds;
}
