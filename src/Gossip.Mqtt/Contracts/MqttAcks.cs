namespace Gossip.Mqtt;

/// <summary>What an answer to a client waits for, besides this node's disk.</summary>
public enum MqttAcks
{
    /// <summary>Nothing.</summary>
    Local,

    /// <summary>One peer's disk while a peer is connected, for at most 2 seconds.</summary>
    Available,

    /// <summary>One peer's disk. Publishers wait while the node is alone.</summary>
    Always,
}
