using System.ComponentModel;

namespace Gossip.Actors;

/// <summary>
/// Current use of a limit. For limits per peer, address or topic: that of the one that uses most.
/// </summary>
/// <param name="Limit">Its name.</param>
/// <param name="Option">
/// The option that sets it, below <c>gossip.</c> in a configuration. It is <c>library</c> or
/// <c>policy</c> if one of them sets the quota of the largest memory topic.
/// </param>
/// <param name="Use">Amount in use; null for limits that keep no count.</param>
/// <param name="Max">Highest allowed amount, per second for a rate; 0 is no limit.</param>
/// <param name="Rejected">How often it was reached: dropped, turned away or made to wait.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LimitStatus(
    LimitKind Limit, string Option, long? Use, long Max, long Rejected)
{
    /// <summary>Identity, topic or actor that uses most; null when unknown.</summary>
    public string? Who { get; init; }
}
