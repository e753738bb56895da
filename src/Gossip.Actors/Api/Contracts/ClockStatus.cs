namespace Gossip.Actors;

/// <summary>
/// What a node believes of its system clock. Code that deletes or skips something because of the
/// time, such as a gateway, can follow the same rule as the node.
/// </summary>
/// <param name="IsInDoubt">
/// Whether the clock has jumped, or no majority of the node's cluster members agrees with it.
/// </param>
/// <param name="Correction">
/// What to add to the clock for new deadlines. It is zero unless the node has measured its error,
/// or has seen it jump back.
/// </param>
/// <param name="Uncertainty">
/// By how much the real time may be earlier than the corrected one. Subtract it before you decide
/// that something has expired.
/// </param>
public readonly record struct ClockStatus(
    bool IsInDoubt, TimeSpan Correction, TimeSpan Uncertainty);
