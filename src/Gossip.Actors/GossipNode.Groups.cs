using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>What consumer groups need to know about their node.</summary>
public sealed partial class GossipNode
{
    internal HandlerTimeLimits HandlerTimeLimits => _node.HandlerTimeLimits;

    /// <inheritdoc cref="NodeCore.IsStandalone"/>
    internal bool IsStandalone => _node.IsStandalone;
}
