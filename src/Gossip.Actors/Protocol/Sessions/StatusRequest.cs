namespace Gossip.Actors.Protocol.Sessions;

/// <summary>Why a node asks for a complete status. The numbers are those on the wire.</summary>
internal enum StatusRequest
{
    None = 0,

    /// <summary>The sender needs one.</summary>
    Direct = 1,

    /// <summary>A node behind the sender needs one, which must take every path to reach it.
    /// </summary>
    Relayed = 2,
}
