namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that adds to the status of the node.</summary>
internal interface IStatusSource
{
    IEnumerable<KeyValuePair<string, long>> Counters => [];

    NodeStatus AddTo(NodeStatus status) => status;
}
