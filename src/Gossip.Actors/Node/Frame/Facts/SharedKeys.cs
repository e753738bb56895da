namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>Finds the keys with which two running processes are connected. Thread-safe.</summary>
internal sealed class SharedKeys(NodeContext node, NodeFacts facts, CarriedTopics topics)
{
    private readonly Lock _gate = new();

    /// <summary>Since when each process has been connected beside another with its key.</summary>
    private Dictionary<(Did Key, ulong Instance), TimeSpan> _since = [];

    /// <summary>The connection of a process that has crashed lasts until it is found silent.
    /// </summary>
    private TimeSpan OverlapMax => node.Options.Times.IdleTimeout + node.Options.Times.PingInterval;

    /// <summary>Also records the keys in the facts, from which sessions tell their holders.
    /// </summary>
    public HashSet<Did> Find()
    {
        var own = new Peer(node.Self.Did, node.Self.Instance, "", null);
        var twins = facts.Connected.Append(own).GroupBy(peer => peer.Did)
            .Where(key => key.DistinctBy(peer => peer.Instance).Count() > 1)
            .Where(key => key.Any(Counts))
            .SelectMany(key => key.Select(peer => (peer.Did, peer.Instance))).Distinct();
        var now = node.Now.Elapsed;
        lock (_gate)
        {
            _since = twins.ToDictionary(twin => twin, twin => _since.GetValueOrDefault(twin, now));
            HashSet<Did> shared =
            [
                .. _since.Where(twin => now - twin.Value > OverlapMax).CountBy(twin => twin.Key.Key)
                    .Where(key => key.Value > 1).Select(key => key.Key),
            ];
            facts.SharedKeys = shared;
            return shared;
        }
    }

    public IEnumerable<NodeProblem> FindProblems()
    {
        // A site must not be able to make its hub ask for an empty data directory.
        var hasTwin = facts.Connected.Any(peer => peer.SeesTwin && IsMemberOrHub(peer));
        return Find().Union(hasTwin ? [node.Self.Did] : []).Select(ProblemOf);
    }

    private static NodeProblem ProblemOf(Did key) => new(
        NodeProblemCodes.KeyShared,
        $"Two running processes use the key {key}, as after a disk was cloned. Both can publish, "
        + "but consumer groups and acknowledgements count them as one node.",
        "Stop one of them, and start it with an empty data directory, so that it gets its own key.")
    {
        Subject = $"{key}",
    };

    /// <summary>Only members and invited nodes count, so a stranger cannot degrade a node.
    /// </summary>
    private bool Counts(Peer peer) =>
        peer.Did == node.Self.Did || IsMemberOrHub(peer) || topics.Invites(peer.Did);

    private bool IsMemberOrHub(Peer peer) =>
        peer.IsMember || node.Options.JoinOffersFrom.Contains(peer.Did);
}
