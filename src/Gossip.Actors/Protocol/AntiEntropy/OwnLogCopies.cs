namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Remembers how far any peer has held each of this node's logs in a topic, and tells retention if
/// a limit waits for that. A peer still counts after it has disconnected.
/// </summary>
internal sealed class OwnLogCopies(TopicId topic)
{
    private readonly SortedDictionary<LogId, long> _heads = [];
    private bool _isUntold;

    /// <summary>Whether the topic has limits that spare this node's entries.</summary>
    public bool AreAwaited { get; set; }

    /// <summary>Records slots that a peer has held, unless an unconfirmed entry precedes them.
    /// </summary>
    public void Record(LogId log, long first, long head, long ownFloor)
    {
        var confirmed = _heads.GetValueOrDefault(log);
        if (head > confirmed && first <= Math.Max(confirmed + 1, ownFloor))
        {
            (_heads[log], _isUntold) = (head, true);
        }
    }

    public void TellNews(Outbox outbox)
    {
        if (_isUntold)
        {
            Tell(outbox);
        }
    }

    public void Tell(Outbox outbox)
    {
        if (AreAwaited)
        {
            _isUntold = false;
            outbox.Tell(new Signal.HeldByPeers(
                topic, [.. _heads.Select(head => new Dot(head.Key, head.Value))]));
        }
    }
}
