namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>
/// A method by which two nodes find the elements in which their sets differ. It has no clock,
/// randomness or I/O: its user carries the messages, one at a time and in order.
/// </summary>
internal interface IReconciler
{
    /// <summary>The share of differing elements above which the full list is shorter.</summary>
    const double DefaultFullThreshold = 0.1;

    /// <summary>As in settings and metrics.</summary>
    string Name { get; }

    /// <summary>As nodes name it to each other, with the parameters that both need.</summary>
    string WireName => Name;

    /// <summary>Whether it saves bytes if the elements are short.</summary>
    bool TakesShortElements => false;

    /// <summary>Starts one side of one exchange.</summary>
    /// <param name="own">What this node held when the exchange began.</param>
    /// <param name="key">
    /// 16 random bytes that the initiator drew for this exchange alone and told the other side.
    /// Nobody knows them in advance, so nobody can choose elements that are hard to reconcile.
    /// </param>
    /// <param name="fullThreshold">
    /// The estimated differences, as a part of the set, above which both sides should show
    /// everything. <see cref="double.PositiveInfinity"/>: whatever it costs.
    /// </param>
    IReconciliation Start(
        ElementSet own, UInt128 key, double fullThreshold = DefaultFullThreshold);
}
