namespace Gossip.Actors.Node.Status;

/// <summary>Composes the status of the node from the latest reports of its parts.</summary>
internal sealed class NodeStatusReader(
    NodeContext node, IEntryStore store, DuplicateIdentityWrites foreignWrites,
    PeerProblems peerProblems, NodeProblems nodeProblems, NodeReadModel readModel,
    CarriedTopics topics, NodeReadiness readiness, IListener? listener, Func<bool> isClusterMember,
    Func<IEnumerable<KeyValuePair<string, long>>> otherCounters,
    IReadOnlyList<IStatusSource> features, StageWatch stages)
{
    /// <summary>Anyone can cause one, and people read the list.</summary>
    private const int PeerWarningsMax = 10;

    /// <summary>Unlike a whole status, these do not count as a report of readiness.</summary>
    public IEnumerable<string> CounterNames =>
        readModel.Counters.AddRange(otherCounters()).Keys;

    public NodeStatus Read() =>
        features.Aggregate(ReadOwn(), (status, feature) => feature.AddTo(status));

    private NodeStatus ReadOwn()
    {
        var (shown, notReady) = (readModel, readiness.Known);
        return new(
            node.Self.Did,
            node.Options.Network,
            node.Self.ListenAddress.Length > 0 ? node.Self.ListenAddress : null,
            store.Description,
            (long)node.Now.Elapsed.TotalMilliseconds,
            shown.PeersConnected,
            notReady,
            shown.Unreachable,
            [.. shown.Latest<StatusView.Twins>()?.All ?? [], .. foreignWrites.Seen],
            shown.Counters.AddRange(otherCounters()),
            shown.Refusals.Describe(peer => node.Options.AdmitsGuests && topics.Invites(peer)))
        {
            ForgettingSuspended = shown.Latest<StatusView.Stored>()?.Suspended,
            Cluster = isClusterMember() ? shown.Latest<StatusView.Cluster>()?.Own ?? "none" : "off",
            Name = node.Options.NodeName,
            Region = node.Options.Region,
            AccessWarnings =
            [
                .. UnconfirmedPeers.Find(topics, shown).Distinct()
                    .Select(found => $"{UnconfirmedPeers.Describe(found)}")
                    .Order(StringComparer.Ordinal),
            ],
            PeerWarnings =
            [
                .. peerProblems.Current(shown.Peers).Where(problem => problem.IsFault)
                    .Take(PeerWarningsMax).Select(problem => $"{problem}"),
            ],
            Problems = nodeProblems.Read(),
            Notices = nodeProblems.ReadNotices(),
            NotListening = (listener as LateListener)?.Fault,
            StartStages = stages.Durations,
        };
    }
}
