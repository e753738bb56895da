using System.ComponentModel;

namespace Gossip.Actors.Transport;

/// <summary>Failure to open or keep a connection; the message says why, for a person.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TransportException(string message, Exception? inner = null)
    : IOException(message, inner)
{
    /// <summary>Whether the peer began a frame that is too large.</summary>
    public bool IsFrameTooLarge { get; init; }

    /// <summary>Whether the address leads back to the node that dialled it.</summary>
    internal bool IsSelf { get; init; }

    /// <summary>Whether this node refused the peer because it is not a cluster member.</summary>
    internal bool IsStranger { get; init; }

    /// <summary>Whether the address accepted the connection, and then did not answer.</summary>
    internal bool IsSilent { get; init; }

    /// <summary>Whether a seat was refused although both sides use the same database.</summary>
    internal bool IsOwnInstance { get; init; }

    /// <summary>Why one side does not accept the other as a cluster member, if known.</summary>
    internal PeerProblem? Problem { get; init; }
}
