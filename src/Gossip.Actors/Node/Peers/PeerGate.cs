namespace Gossip.Actors.Node.Peers;

/// <summary>Tells greetings what the node knows about a peer, and reports how they end.</summary>
internal sealed class PeerGate(
    GossipOptions options, CarriedTopics topics, MemberHistory members, NodeReports reports,
    PassiveConnections passive, IReadOnlyList<IPeerRelations> relations) : IConnectionOwner
{
    private readonly bool _admitsGuests = options.AdmitsGuests;

    public KeyValuePair<Did, long>[] KnownMembers => members.All;

    public bool Invites(Did peer) =>
        _admitsGuests && (options.JoinOffersFrom.Contains(peer) || topics.Invites(peer));

    public IRefusalEvidence? FindEvidence(Did peer) => relations.Select(one => one.Evidence)
        .FirstOrDefault(evidence => evidence?.Concerns(peer) == true);

    public void Exceed(LimitKind limit, string detail) => reports.Exceed(limit, 1, detail);

    public void NoteStranger(Did peer, string address, PeerProblem? problem) =>
        reports.RefuseStranger(peer, address, problem);

    public void NoteGreeting(Did peer, PeerProblem? problem) => reports.Greeted(peer, problem);

    public void NoteNonListening(Did peer) => passive.NoteNonListening(peer);
}
