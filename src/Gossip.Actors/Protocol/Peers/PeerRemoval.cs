namespace Gossip.Actors.Protocol.Peers;

/// <summary>An operator's statement that a node is gone for good.</summary>
/// <param name="Id">Random, so that each node passes it on only once.</param>
/// <param name="Peer">The node's DID or address.</param>
/// <param name="Age">Time since the statement. Unlike a date, it needs no common clock.</param>
internal sealed record PeerRemoval(ulong Id, string Peer, TimeSpan Age)
{
    /// <summary>Removals in a message, and in a node's memory: more than a cluster has.</summary>
    public const int CountMax = 100;

    /// <summary>For this long, members that were unreachable at the time are told.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);
}
