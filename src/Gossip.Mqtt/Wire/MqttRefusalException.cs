using System.Diagnostics.CodeAnalysis;

namespace Gossip.Mqtt.Wire;

/// <summary>Ends one client's connection. The message never contains the client's text.</summary>
internal sealed class MqttRefusalException(Reason reason, string message, Exception? cause = null)
    : Exception(message, cause)
{
    public Reason Reason => reason;

    public static void ThrowIf([DoesNotReturnIf(true)] bool condition, Reason reason, string text)
    {
        if (condition)
        {
            throw new MqttRefusalException(reason, text);
        }
    }
}
