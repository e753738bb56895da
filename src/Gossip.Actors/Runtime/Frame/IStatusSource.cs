namespace Gossip.Actors.Runtime;

/// <summary>The role of a feature that adds to the status of the node.</summary>
internal interface IStatusSource
{
    IEnumerable<KeyValuePair<string, long>> Counters => [];

    NodeStatus AddTo(NodeStatus status) => status;
}
