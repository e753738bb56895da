namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that knows what a peer is to this node, such as its hub.
/// </summary>
internal interface IPeerRelations
{
    /// <summary>What is exchanged when one side refuses the other; null for nothing.</summary>
    IRefusalEvidence? Evidence { get; }

    /// <summary>Names a peer that has no name of its own; null if it has no relation.</summary>
    string? Describe(Did peer);
}
