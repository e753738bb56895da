namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Answers the claims of peers that want to continue their logs after a start. A log is confirmed
/// to one running instance only, because two copies of one disk would otherwise both continue it.
/// </summary>
internal sealed class LogConfirmations(TopicState topic, Did self, GuardingPeers peers)
{
    private readonly Dictionary<Did, Grant> _grants = [];

    /// <summary>
    /// The claim of each link, and null once it is answered. A claim can overtake the subscription,
    /// and only one is answered because that takes a scan of the logs.
    /// </summary>
    private readonly Dictionary<Link, GossipMessage.LogClaim?> _claims = [];

    public void Receive(Link link, GossipMessage.LogClaim claim, Outbox outbox)
    {
        if (_claims.TryAdd(link, claim))
        {
            AnswerIfAsked(link, outbox);
        }
    }

    public bool OwesAnswer(Link link) => _claims.GetValueOrDefault(link) is not null;

    public void AnswerIfAsked(Link link, Outbox outbox)
    {
        if (_claims.GetValueOrDefault(link) is { } claim && peers.Find(link) is { } peer)
        {
            _claims[link] = null;
            outbox.Send(link, new GossipMessage.LogVerdict(topic.Id, Judge(claim, peer)));
        }
    }

    /// <summary>Call this method before the link is removed from the peers.</summary>
    /// <param name="link">The link that no longer shares the topic.</param>
    /// <param name="hasStopped">Whether the peer's process has announced its end.</param>
    public void Forget(Link link, bool hasStopped)
    {
        _claims.Remove(link);
        if (hasStopped && peers.Find(link) is { } peer
            && _grants.GetValueOrDefault(peer.Did)?.Instance == peer.GuardingInstance)
        {
            _grants.Remove(peer.Did);
        }
    }

    private ClaimAnswer Judge(GossipMessage.LogClaim claim, Signal.Subscribed peer)
    {
        if (!peers.IsTrusted(peer) || peer.Did == self)
        {
            return ClaimAnswer.Refused;
        }

        var wanted = new Grant(
            peer.GuardingInstance, claim.Logs[0].Log.Incarnation, claim.Logs.Sum(h => h.Seq));
        var held = topic.Logs.Keys
            .Where(log => log.Incarnation == wanted.Incarnation && log.Author == peer.Did)
            .Select(log => topic.Logs[log])
            .ToList();
        if (held.Exists(state => state.Holdings.Last > HeadOf(state.Log)))
        {
            return ClaimAnswer.Outdated;
        }

        // A node that has not followed the logs cannot know whether they were once longer.
        var holdsAll = claim.Logs.All(
            head => topic.Logs.GetValueOrDefault(head.Log)?.Holdings.Last >= head.Seq);
        if (held.Count == 0 || (topic.Facts.IsFirstCopy && !holdsAll)
            || claim.Logs.Any(topic.Facts.IsHandledBeyond))
        {
            return ClaimAnswer.Refused;
        }

        var hasTwin = peers.All
            .Any(other => other.Did == peer.Did && other.GuardingInstance != wanted.Instance);
        if (hasTwin || held.Exists(state => state.Closure is not null)
            || _grants.GetValueOrDefault(peer.Did)?.Excludes(wanted) == true)
        {
            return ClaimAnswer.Refused;
        }

        _grants[peer.Did] = wanted;
        return ClaimAnswer.Confirmed;

        long HeadOf(LogId log) => claim.Logs.FirstOrDefault(head => head.Log == log).Seq;
    }

    /// <summary>The instance to which an incarnation was confirmed, and how long its logs were.
    /// </summary>
    private sealed record Grant(ulong? Instance, ulong Incarnation, long Slots)
    {
        /// <summary>
        /// An instance that holds what this one wrote after the grant is its successor on the same
        /// disk. Any other may be a copy, while this one is still writing offline.
        /// </summary>
        public bool Excludes(Grant other) =>
            other.Incarnation == Incarnation && other.Instance != Instance && other.Slots <= Slots;
    }
}
