using System.Collections.Immutable;

namespace Gossip.Mqtt;

/// <summary>The state of a listener. Totals count from its start.</summary>
public sealed record MqttStatus
{
    /// <summary>The addresses at which it listens.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The topic that holds the messages.</summary>
    public string Topic { get; init; } = "";

    /// <summary>The clients that are connected to this listener.</summary>
    public int Connections { get; init; }

    /// <summary>The persistent sessions of all nodes, connected or not.</summary>
    public int Sessions { get; init; }

    /// <summary>The subscriptions of the connected clients, without the shared ones.</summary>
    public int Subscriptions { get; init; }

    /// <summary>The shared subscriptions that have a member at this listener.</summary>
    public int SharedSubscriptions { get; init; }

    /// <summary>The clients that are in a catch-up pass or wait for one.</summary>
    public int CatchingUp { get; init; }

    /// <summary>The messages from clients that were stored.</summary>
    public long MessagesReceived { get; init; }

    /// <summary>The messages that were sent to clients.</summary>
    public long MessagesSent { get; init; }

    /// <summary>The size of all MQTT packets from clients with accepted credentials.</summary>
    public long BytesReceived { get; init; }

    /// <summary>The size of all MQTT packets that were sent to clients.</summary>
    public long BytesSent { get; init; }

    /// <summary>The answers that <see cref="MqttAcks.Available"/> gave without a peer.</summary>
    public long AnswersWithoutCopy { get; init; }

    /// <summary>How often a client's queue was full, so that it may have missed QoS 0.</summary>
    public long QueueOverflows { get; init; }

    /// <summary>How often retention had deleted messages before a session reached them.</summary>
    public long SessionsOvertaken { get; init; }

    /// <summary>How often the queue of an absent client had no room for a message.</summary>
    public long OfflineQueuesFilled { get; init; }

    /// <summary>The shared messages that were dropped, because no member may read them.</summary>
    public long SharedMessagesDropped { get; init; }

    /// <summary>The wills that this listener has published.</summary>
    public long WillsPublished { get; init; }

    /// <summary>The connections that began although another listener had not answered.</summary>
    public long IncompleteHandovers { get; init; }

    /// <summary>The refused connections, packets and subscriptions, by reason.</summary>
    public IReadOnlyDictionary<string, long> Refusals { get; init; } =
        ImmutableDictionary<string, long>.Empty;

    /// <summary>What needs attention. Health is degraded while there is anything.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];
}
