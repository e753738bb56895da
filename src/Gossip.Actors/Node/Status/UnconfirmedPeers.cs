namespace Gossip.Actors.Node.Status;

/// <summary>
/// Reports the connected peers with which an owned topic does not replicate, because their
/// invitations are unconfirmed. After a restore, there may be no other node that can confirm them.
/// </summary>
internal sealed class UnconfirmedPeers(NodeContext node, CarriedTopics topics, NodeReadModel shown)
{
    private Dictionary<(TopicName Topic, Did Peer), TimeSpan> _foundAt = [];

    public static IEnumerable<(TopicName Topic, Did Peer)> Find(
        CarriedTopics topics, NodeReadModel shown) =>
        from topic in topics.Carried
        where topic.HasUnconfirmed
        from member in shown.Latest<StatusView.Policy>(topic.Topic)?.Said.Members ?? []
        where member.IsUnconfirmed
        let did = member.Did.ToString()
        where shown.Peers.Any(peer => peer.IsConnected && peer.Did == did)
        select (topic.Name, member.Did);

    public static NodeProblem Describe((TopicName Topic, Did Peer) found) => new(
        NodeProblemCodes.TopicPeerUnconfirmed,
        $"{found.Peer} gets no entries of '{found.Topic}' until an invited node that this node "
        + "knew before shows the same policy.",
        "If you know that it has not been revoked, run: "
        + ShellCommand.Format("gossip topics confirm", [found.Topic.Value, $"{found.Peer}"]))
    {
        Topic = found.Topic.Value,
        Subject = found.Peer.ToString(),
    };

    /// <summary>The next round usually confirms a peer, so only a long wait is a problem.</summary>
    public IEnumerable<NodeProblem> FindProblems()
    {
        var (now, times) = (node.Now.Elapsed, node.Options.Times);
        var patience = times.CatchUpTimeout + times.RoundInterval;
        _foundAt = Find(topics, shown).Distinct()
            .ToDictionary(found => found, found => _foundAt.GetValueOrDefault(found, now));
        return _foundAt.Where(found => now - found.Value >= patience)
            .Select(found => Describe(found.Key));
    }
}
