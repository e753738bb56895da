namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// How many processes are connected to a node with the key of its peer. The copies of a cloned disk
/// do not dial each other, so only their peers can tell them. The numbers are sent on the wire.
/// </summary>
internal enum KeyUse
{
    NotGiven = 0,
    Shared = 1,
    Exclusive = 2,
}
