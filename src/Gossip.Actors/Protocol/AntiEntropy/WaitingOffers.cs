namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>What a peer holds of a log, as it said by a head or in a round.</summary>
internal readonly record struct Offer(Link Link, LogDigest Digest, bool IsHead);

/// <summary>Offers that wait, in order, because a push may still bring what they name.</summary>
internal sealed class WaitingOffers
{
    private const int OffersMax = 65_536;

    private readonly Queue<(TimeSpan Due, Offer Offer)> _offers = [];
    private TimeSpan _lastDue;

    /// <summary>Whether further offers are dropped.</summary>
    public bool IsFull => _offers.Count == OffersMax;

    /// <summary>Adds an offer; true if it needs a timer: the one before has another.</summary>
    public bool Add(TimeSpan due, Offer offer)
    {
        if (IsFull)
        {
            return false;
        }

        var kept = offer.Digest.Holdings.Lowest(PeerOffers.RangesMax / (_offers.Count + 1));
        _offers.Enqueue((due, offer with { Digest = offer.Digest with { Holdings = kept } }));
        (var before, _lastDue) = (_lastDue, due);
        return due != before;
    }

    /// <summary>Takes the first offer if its time has come; else null.</summary>
    public Offer? TakeDue(TimeSpan now) =>
        _offers.TryPeek(out var next) && next.Due <= now ? _offers.Dequeue().Offer : null;
}
