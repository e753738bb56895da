namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Asks peers how far they have delivered a log, and answers them. An ordinary publish needs no
/// query, because peers send an author the heads of its logs. A query is for the entry of another
/// author, and for heads that were dropped or were sent on an earlier connection.
/// </summary>
internal sealed class DeliveryQueries(TopicVersions topic)
{
    /// <summary>All publishes that wait for a log share one query within this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<LogId> _asked = [];
    private TimeSpan _askAgainAt;

    /// <summary>A topic in which nothing waits for peers causes no queries.</summary>
    private bool _usesAcks;

    /// <summary>Asks all peers about this node's logs, now and after later rounds.</summary>
    public void BeginAsking(Outbox outbox)
    {
        _usesAcks = true;
        foreach (var link in topic.Peers.Keys)
        {
            AskAboutOwnLogs(link, outbox);
        }
    }

    /// <summary>Asks about the own entries that a peer has stored and may not have delivered.
    /// </summary>
    public void AskAboutOwnLogs(Link link, Outbox outbox)
    {
        if (_usesAcks || topic.OwnCopies.AreAwaited)
        {
            Send(link, topic.Peers[link].OwnLogsAwaitingDelivery, isQuery: true, outbox);
        }
    }

    /// <summary>Asks the peers that are not known to be able to deliver an entry.</summary>
    public void AskAbout(Dot dot, TimeSpan now, Outbox outbox)
    {
        if (now >= _askAgainAt)
        {
            _asked.Clear();
            _askAgainAt = now + Interval;
        }

        if (!_asked.Add(dot.Log))
        {
            return;
        }

        foreach (var (link, peer) in topic.Peers)
        {
            if (!peer.IsBasic && !peer.CanDeliver(dot))
            {
                Send(link, [dot.Log], isQuery: true, outbox);
            }
        }
    }

    public void Answer(Link link, GossipMessage.Heads query, Outbox outbox) =>
        Send(link, query.Rows.Select(row => row.Log).Distinct(), isQuery: false, outbox);

    /// <summary>Omits the ranges above gaps, so that a small query never gets a large answer.
    /// </summary>
    private void Send(Link link, IEnumerable<LogId> logs, bool isQuery, Outbox outbox)
    {
        var rows = logs.Select(topic.Rows.GetValueOrDefault).OfType<LogDigest>()
            .Select(row => row with { Holdings = row.Holdings.Lowest(0) }).ToArray();
        foreach (var part in MessageCodec.Split(rows, row => row.SizeMax))
        {
            outbox.Send(link, new GossipMessage.Heads(topic.Id, part) { IsQuery = isQuery });
        }
    }
}
