using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Remembers the ids at the recent heads of this node's own logs. A peer's claim counts only where
/// it names one of them: it may hold another history under the same numbers.
/// </summary>
internal sealed class OwnHeadHistory(Did self)
{
    /// <summary>
    /// Heads remembered per log. Older ones are of no use: publishers wait for recent slots.
    /// </summary>
    private const int HeadsMax = 4096;

    private readonly SortedDictionary<LogId, SortedDictionary<long, UInt128>> _heads = [];

    /// <inheritdoc cref="Signal.TopicCarried.FormerKeys"/>
    public ImmutableArray<Did> FormerKeys { get; set; } = [];

    public bool IsOwn(Did peer) => peer.Equals(self);

    public void Advance(LogDigest digest)
    {
        if (!digest.Log.Author.Equals(self) && !FormerKeys.Contains(digest.Log.Author))
        {
            return;
        }

        if (!_heads.TryGetValue(digest.Log, out var heads))
        {
            _heads.Add(digest.Log, heads = []);
        }

        heads[digest.Holdings.Head] = digest.HeadIdPrefix;
        if (heads.Count > HeadsMax)
        {
            heads.Remove(heads.First().Key);
        }
    }

    public void Forget(LogId log) => _heads.Remove(log);

    public bool Confirms(LogDigest claim) =>
        _heads.TryGetValue(claim.Log, out var heads)
        && heads.TryGetValue(claim.Holdings.Head, out var prefix)
        && claim.HasHeadId(prefix);
}
