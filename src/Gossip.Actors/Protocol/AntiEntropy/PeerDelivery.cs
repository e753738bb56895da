namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Records how much of what a peer has stored it is known to be able to deliver. Only the logs in
/// which the two differ take memory.
/// </summary>
/// <remarks>
/// The peer's heads cannot show this: an entry names only the dependencies that changed, those have
/// dependencies of their own, and only the peer knows which of them it has given up.
/// </remarks>
internal sealed class PeerDelivery
{
    private readonly Dictionary<LogId, long> _limits = [];

    /// <summary>Returns the last slot up to a claimed head that the peer can deliver.</summary>
    public long UpTo(LogId log, long head) => Math.Min(head, _limits.GetValueOrDefault(log, head));

    public void Forget(LogId log) => _limits.Remove(log);

    /// <summary>Records a claim, and returns whether the peer can now deliver more.</summary>
    /// <param name="claim">The new claim.</param>
    /// <param name="formerHead">The head that the peer had claimed before.</param>
    /// <param name="showsDelivery">Whether the claim says how much is delivered.</param>
    public bool Record(LogDigest claim, long formerHead, bool showsDelivery)
    {
        var before = UpTo(claim.Log, formerHead);
        var limit = showsDelivery ? Math.Max(before, claim.Delivered) : before;
        if (limit < Math.Max(formerHead, claim.Holdings.Head))
        {
            _limits[claim.Log] = limit;
        }
        else
        {
            _limits.Remove(claim.Log);
        }

        Invariant.Holds(
            UpTo(claim.Log, claim.Holdings.Head) <= limit,
            $"a peer counts for slots of {claim.Log} that it cannot deliver");
        return limit > before;
    }
}
