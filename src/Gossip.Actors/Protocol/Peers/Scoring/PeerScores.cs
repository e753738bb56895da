namespace Gossip.Actors.Protocol.Peers.Scoring;

/// <summary>
/// Scores of a limited number of identities. Peers can invent identities, so when it is full the
/// best-behaved is removed first, and of equals the one that was quiet for longest.
/// </summary>
internal sealed class PeerScores(GossipReputationOptions options)
{
    private readonly SortedDictionary<Did, PeerScore> _all = [];

    public IEnumerable<PeerScore> All => _all.Values;

    public PeerScore? Find(Did did) => _all.GetValueOrDefault(did);

    /// <summary>Finds or adds a score; <paramref name="forgotten"/> made room for it.</summary>
    public PeerScore Open(Did did, TimeSpan now, out PeerScore? forgotten)
    {
        forgotten = null;
        if (_all.TryGetValue(did, out var known))
        {
            return known;
        }

        if (_all.Count >= options.IdentitiesMax)
        {
            forgotten = _all.Values.MinBy(d => (d.Level, d.ScoreAt(now), d.LastHeard))!;
            _all.Remove(forgotten.Did);
        }

        return _all[did] = new(did, options);
    }

    public PeerScore? Remove(Did did) => _all.Remove(did, out var peerScore) ? peerScore : null;
}
