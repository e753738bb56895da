namespace Gossip.Actors.Protocol.Peers;

/// <summary>State of the connection to an address.</summary>
internal enum TargetState
{
    Dialing,
    Connected,
    Waiting,
}

/// <summary>An address that we want to be connected to.</summary>
internal sealed class DialTarget(string address)
{
    public string Address => address;

    public PeerPresence Presence => State switch
    {
        TargetState.Dialing => PeerPresence.Dialing,
        TargetState.Connected => PeerPresence.Connected,
        _ => PeerPresence.Waiting,
    };

    /// <summary>The only identity accepted at the address; null for any.</summary>
    public Did? Wanted { get; init; }

    /// <summary>
    /// The known peer that is dialled here because connections are missing; null for an address
    /// that is dialled for ever.
    /// </summary>
    public PeerRecord? Record { get; set; }

    /// <summary>
    /// True when this peer answered at the address, or is the one that last did: over another link,
    /// or as a new process that listens there. A listen address alone proves nothing.
    /// </summary>
    public bool IsAt(Peer peer) => peer.DialedAddress == address
        || (peer.Did.Equals(Peer?.Did)
            && (peer.Instance == Peer?.Instance || peer.ListenAddress == address));

    /// <summary>An address can lead to several peers, but its row names only the last.</summary>
    public bool Shows(Peer peer) => IsAt(peer) && peer.Did.Equals(Peer?.Did);

    public TargetState State { get; set; }

    /// <summary>The peer that answered there last.</summary>
    public Peer? Peer { get; set; }

    public int Attempts { get; set; }

    public int Successes { get; private set; }

    public long LastSeen { get; set; }

    public string? LastError { get; set; }

    /// <summary>See <see cref="Signal.DialFailed.IsOccupied"/>, for the last dial.</summary>
    public bool IsOccupied { get; set; }

    /// <summary>Whether the last dial led to this node itself.</summary>
    public bool IsSelf { get; set; }

    /// <summary>Whether several nodes have answered here, as behind a load balancer.</summary>
    public bool IsShared { get; set; }

    /// <summary>The dials in search of further nodes; null until the search has begun.</summary>
    public int? Probes { get; set; }

    /// <summary>Reasons of failed dials since the last success.</summary>
    public HashSet<string> Failures { get; } = new(StringComparer.Ordinal);

    /// <summary>Records that its peer is connected, since this time in Unix milliseconds.</summary>
    public void Reach(Peer peer, long since)
    {
        Peer ??= peer;
        (State, Attempts, LastError, LastSeen) = (TargetState.Connected, 0, null, since);
        (IsSelf, IsOccupied) = (false, false);
        Successes++;
        Failures.Clear();
    }
}
