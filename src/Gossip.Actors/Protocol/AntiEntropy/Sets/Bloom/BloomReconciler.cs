namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Bloom;

/// <summary>
/// Each side sends a Bloom filter of what it holds, and shows what is not in the filter of the
/// other. A false positive is an element that is not shown: the next exchange has another key, and
/// so finds it. Costs the same however much differs, so there is no threshold.
/// </summary>
internal sealed class BloomReconciler : IReconciler
{
    private readonly double _rate;

    /// <param name="rate">
    /// The part of the differences that one exchange may miss, from 0.0001 to 0.3: 1.2 bytes an
    /// element at 0.01, and 0.6 more for each further 0.
    /// </param>
    public BloomReconciler(double rate = 0.01)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(rate, 0.0001);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(rate, 0.3);
        _rate = rate;
    }

    public string Name => "bloom";

    public IReconciliation Start(ElementSet own, UInt128 key, double fullThreshold) =>
        new BloomExchange(own, key, _rate);
}
