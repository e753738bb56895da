namespace Gossip.Actors;

/// <summary>Whether an MQTT client has a connection, as far as this node knows.</summary>
public enum MqttClientState
{
    /// <summary>It is connected to this node, or to one that is reachable.</summary>
    Connected,

    /// <summary>It is not connected, and has a persistent session.</summary>
    Absent,

    /// <summary>It was connected to a node that has since failed or become unreachable.</summary>
    Unreachable,
}

/// <summary>An MQTT client. Unless a property says otherwise, null means unknown.</summary>
public sealed record MqttClientInfo
{
    /// <summary>The client id.</summary>
    public string Id { get; init; } = "";

    /// <summary>The authenticated name. It is empty for an anonymous client.</summary>
    public string User { get; init; } = "";

    /// <summary>Whether it has a connection.</summary>
    public MqttClientState State { get; init; }

    /// <summary>The DID of the node of its present or last connection.</summary>
    public string? Node { get; init; }

    /// <summary>The name of that node, if it has one.</summary>
    public string? NodeName { get; init; }

    /// <summary>The IP address and port from which it connected.</summary>
    public string? Address { get; init; }

    /// <summary>When it connected or, if it is absent, when it disconnected.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The number of its subscriptions.</summary>
    public int? SubscriptionCount { get; init; }

    /// <summary>
    /// The messages that are queued for it or that it has not acknowledged. For a client of another
    /// node, the number is approximate and at least a few seconds old.
    /// </summary>
    public int? Waiting { get; init; }

    /// <summary>Whether further messages may wait in the topic, which were not counted.</summary>
    public bool MayHaveMoreWaiting { get; init; }

    /// <summary>The version of MQTT, such as <c>3.1.1</c> or <c>5</c>.</summary>
    public string? ProtocolVersion { get; init; }

    /// <summary>The keep-alive interval. Zero means that it is not checked.</summary>
    public TimeSpan? KeepAlive { get; init; }

    /// <summary>The name to which its will is published, or null if it has no will.</summary>
    public string? WillName { get; init; }

    /// <summary>How long the session outlasts its connection.</summary>
    public TimeSpan SessionExpiry { get; init; }

    /// <summary>
    /// Its subscriptions. They are left out in a list of clients. Of a session that is not
    /// persistent, other nodes know only the first ones, up to about 1 KiB.
    /// </summary>
    public IReadOnlyList<MqttSubscriptionInfo> Subscriptions { get; init; } = [];
}

/// <summary>A subscription of an MQTT client.</summary>
/// <param name="Filter">The filter, as the client sent it.</param>
/// <param name="Qos">The granted QoS.</param>
public sealed record MqttSubscriptionInfo(string Filter, int Qos);
