using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Finds connected peers whose access to a topic needs an operator's attention.</summary>
internal static class AccessWarnings
{
    public static IEnumerable<string> Of(CarriedTopics topics, NodeReadModel shown) =>
        UnconfirmedPeers.Find(topics, shown).Select(UnconfirmedPeers.Describe)
            .Select(problem => $"{problem.Message} {problem.Remedy}")
            .Concat(FindOutdatedPeers(topics, shown));

    private static IEnumerable<string> FindOutdatedPeers(
        CarriedTopics topics, NodeReadModel shown) =>
        from topic in topics.Carried
        where shown.Latest<StatusView.Policy>(topic.Topic)?.Said is { IsAnyRevocationVoid: true }
        from peer in shown.Peers
        where peer is { IsConnected: true, Did: not null, HasFinalRevocations: false }
        let did = Did.Parse(peer.Did!)
        where topic.Readers.Allow(did) || topic.Notices?.ContainsKey(did) == true
        select $"{did} needs an upgrade: its release counts a revocation or take-over "
            + $"in '{topic.Name}' that is void, so it computes other rights.";
}
