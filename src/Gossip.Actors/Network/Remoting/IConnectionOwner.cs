namespace Gossip.Actors.Network.Remoting;

/// <summary>Says which peers are accepted as guests now.</summary>
internal interface IGuestList
{
    bool Invites(Did peer);
}

/// <summary>What <see cref="PeerConnections"/> ask of their node, and report to it.</summary>
internal interface IConnectionOwner : IGuestList
{
    /// <summary>This node's <see cref="KnownMemberList"/>.</summary>
    KeyValuePair<Did, long>[] KnownMembers { get; }

    /// <summary>Returns null unless this node offers the exchange to the peer.</summary>
    IRefusalEvidence? FindEvidence(Did peer);

    /// <summary>A connection has reached a limit.</summary>
    void Exceed(LimitKind limit, string detail);

    /// <summary>A peer was refused, because it is neither a member nor a guest.</summary>
    void NoteStranger(Did peer, string address, PeerProblem? problem);

    /// <summary>A greeting has shown a problem, or that there is none.</summary>
    void NoteGreeting(Did peer, PeerProblem? problem);

    /// <summary>A peer has connected that cannot be dialed.</summary>
    void NoteNonListening(Did peer);
}
