namespace Gossip.Crash;

/// <summary>The result of an <see cref="MqttRun"/>.</summary>
internal sealed record MqttReport(int Devices, int Kills, int Partitions)
{
    public int Pauses { get; init; }

    public int Restores { get; init; }

    public required int Connects { get; init; }

    public required int Acknowledged { get; init; }

    /// <inheritdoc cref="MqttLedger.CountMissing"/>
    public required int Missing { get; init; }

    /// <summary>Second deliveries of a message, which are allowed after a fault.</summary>
    public required int Repeated { get; init; }

    /// <summary>Connects at which a node did not have the device's session.</summary>
    public required int SessionsLost { get; init; }

    /// <summary>Retained statuses, of both nodes, that did not end as "online".</summary>
    public required int NotOnline { get; init; }

    /// <summary>Names for which a device or a node did not end with the current value.</summary>
    public int StaleValues { get; init; }

    /// <summary>Acknowledged subscriptions that did not get a message at the end.</summary>
    public int DeadSubscriptions { get; init; }

    public bool IsFaultless => Acknowledged > 0 && Missing == 0 && SessionsLost == 0
        && NotOnline == 0 && StaleValues == 0 && DeadSubscriptions == 0;
}
