using System.Diagnostics.CodeAnalysis;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Wire;

/// <summary>Ends one client's connection. The message never contains the client's text.</summary>
internal sealed class MqttRefusalException(Reason reason, string message, Exception? cause = null)
    : Exception(message, cause)
{
    public Reason Reason => reason;

    /// <summary>
    /// The PUBLISH that breaks the protocol, or null. It must be answered before the connection
    /// ends, because its client would otherwise repeat it after every connect.
    /// </summary>
    public MqttPublishPacket? Publish { get; init; }

    public static void ThrowIf([DoesNotReturnIf(true)] bool condition, Reason reason, string text)
    {
        if (condition)
        {
            throw new MqttRefusalException(reason, text);
        }
    }
}
