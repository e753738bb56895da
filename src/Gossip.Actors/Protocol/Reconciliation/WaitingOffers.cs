namespace Gossip.Actors.Protocol;

/// <summary>Offers that wait, in order, because a push may still bring what they name.</summary>
internal sealed class WaitingOffers
{
    /// <summary>A round makes up for those that are dropped.</summary>
    private const int OffersMax = 65_536;

    private readonly Queue<(TimeSpan Due, Link Link, LogDigest Digest)> _offers = [];
    private TimeSpan _lastDue;

    /// <summary>Adds an offer; true if it needs a timer: the one before has another.</summary>
    public bool Add(TimeSpan due, Link link, LogDigest digest)
    {
        if (_offers.Count == OffersMax)
        {
            return false;
        }

        var kept = digest.Holdings.Lowest(PeerOffers.RangesMax / (_offers.Count + 1));
        _offers.Enqueue((due, link, digest with { Holdings = kept }));
        (var before, _lastDue) = (_lastDue, due);
        return due != before;
    }

    /// <summary>Takes the first offer if its time has come; else null.</summary>
    public (TimeSpan Due, Link Link, LogDigest Digest)? TakeDue(TimeSpan now) =>
        _offers.TryPeek(out var next) && next.Due <= now ? _offers.Dequeue() : null;
}
