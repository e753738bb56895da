namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// This node as an author: its identity, its key, and a source of random incarnations, under which
/// new logs begin.
/// </summary>
internal sealed record LocalAuthor(LocalNode Self, ISigner Signer, Func<ulong> Draw)
{
    public Did Did => Self.Did;
}
