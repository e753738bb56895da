namespace Gossip.Mqtt.Tests.Differential;

/// <summary>
/// The ways in which Mosquitto 2.0.11 differs from the listener, which is allowed none of them.
/// The section "Conformance" of docs/reference/mqtt.md has the same list.
/// </summary>
[Flags]
internal enum Deviations
{
    None = 0,

    /// <summary>
    /// It omits the will of a connection whose persistent session another connection takes over.
    /// MQTT 5 requires that will (3.1.2.5, 3.1.4).
    /// </summary>
    NoWillAtTakeover = 1,

    /// <summary>It closes a connection that is taken over without 0x8E (MQTT-3.1.4-3).</summary>
    NoReasonAtTakeover = 2,

    /// <summary>
    /// It can discard the packets that it has not yet read when a connection ends. MQTT permits
    /// that. The clients let it read them first, so that its result is the one without a loss.
    /// </summary>
    DropsLastPackets = 4,

    /// <summary>It forwards a QoS 2 message at PUBREL, as MQTT 3.1.1 permits (4.3.3).</summary>
    ForwardsAtRelease = 8,

    /// <summary>It sends a copy for each matching subscription, as MQTT permits (3.3.4).</summary>
    CopyForEachSubscription = 16,

    Mosquitto = NoWillAtTakeover | NoReasonAtTakeover | DropsLastPackets | ForwardsAtRelease
        | CopyForEachSubscription,
}
