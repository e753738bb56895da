namespace Gossip.Mqtt;

/// <summary>
/// What the partition key of a client's message is. A consumer group handles the messages with one
/// key in order. Shared subscriptions ignore the key.
/// </summary>
public enum MqttPartitioning
{
    /// <summary>The MQTT name, so that the messages to each name stay in order.</summary>
    Name,

    /// <summary>The client, so that its messages stay in order across all its names.</summary>
    Client,

    /// <summary>Nothing, so that a group handles all messages in parallel, in any order.</summary>
    None,
}
