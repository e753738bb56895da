using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Resources that are limited. Each has an option, a counter <c>limit-rejected.…</c> that says how
/// often it was reached, and a line in <c>gossip limits</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LimitKind
{
    /// <summary>Links in all, dialled and accepted.</summary>
    Connections,

    /// <summary>Accepted links: half of all places are kept for links we dial.</summary>
    ConnectionsAccepted,

    /// <summary>Accepted links of one remote address.</summary>
    ConnectionsPerAddress,

    /// <summary>Links with one key.</summary>
    ConnectionsPerIdentity,

    /// <summary>Links with one process: one key, one instance.</summary>
    ConnectionsPerProcess,

    /// <summary>Accepted links that have not finished the handshake.</summary>
    Handshakes,

    /// <summary>Frames of one identity: beyond it, its links are read more slowly.</summary>
    PeerFrames,

    /// <summary>Bytes of one identity: beyond it, its links are read more slowly.</summary>
    PeerBytes,

    /// <summary>Entries that one identity sends unasked: beyond it, they are dropped.</summary>
    PeerEntries,

    /// <summary>Signatures that one identity makes us check unasked.</summary>
    PeerVerifications,

    /// <summary>Log digests that one identity announces as heads, and logs it chokes.</summary>
    PeerRows,

    /// <summary>Pulls, and questions about entries, that one identity sends.</summary>
    PeerPulls,

    /// <summary>
    /// Topics that one identity begins to share, or to graft: beyond it, they wait, or are dropped.
    /// </summary>
    PeerSubscriptions,

    /// <summary>Questions of one identity for whom we know: others get no answer.</summary>
    PeerExchanges,

    /// <summary>Signatures that all peers together make us check unasked.</summary>
    Verifications,

    /// <summary>Topics that one link names and this node does not carry.</summary>
    TopicsPerPeer,

    /// <summary>Bytes of one frame, as it comes or opened.</summary>
    FrameBytes,

    /// <summary>Bytes received of one link and not yet stored: beyond it, it waits.</summary>
    Credit,

    /// <summary>Bytes received of all links and not yet stored: beyond it, they wait.</summary>
    Received,

    /// <summary>Bytes that wait to be sent on one link: beyond it, they are dropped.</summary>
    SendQueue,

    /// <summary>Signals that wait for one actor.</summary>
    Mailbox,

    /// <summary>Publish calls that wait for their commit: beyond it, they wait for room.</summary>
    Publishes,

    /// <summary>Events that wait for one watcher: beyond it, they are missed.</summary>
    Events,

    /// <summary>Bytes of entries of all topics: beyond it, the oldest are forgotten.</summary>
    StoredBytes,

    /// <summary>Bytes of entries of one topic: beyond it, the oldest are forgotten.</summary>
    StoredBytesPerTopic,

    /// <summary>Peers whose addresses are known: beyond it, others are not learned.</summary>
    KnownPeers,

    /// <summary>Peers whose addresses one peer told: beyond it, it is not believed.</summary>
    KnownPeersPerSource,

    /// <summary>Bytes of all memory topics. Beyond it, the largest topics shrink.</summary>
    MemoryBytes,

    /// <summary>Bytes of one memory topic. Beyond it, its oldest entries are deleted.</summary>
    MemoryBytesPerTopic,
}
