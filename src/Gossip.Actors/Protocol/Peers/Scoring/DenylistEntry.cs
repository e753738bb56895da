using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>Origin of a denylist entry.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum DenylistKind
{
    /// <summary>Imposed by the node for a time, after proven misconduct.</summary>
    Ban = 1,

    /// <summary>Imposed by the operator, until the operator lifts it.</summary>
    Block = 2,
}

/// <summary>
/// Ban or block of an identity, kept over restarts. Scores are not kept: they are suspicions of one
/// process, and this node's own restart may have caused them. Times are Unix milliseconds.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DenylistEntry(
    Did Did, DenylistKind Kind, string Reason, long Since, long? Until);
