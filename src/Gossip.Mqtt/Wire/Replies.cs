using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Wire;

/// <summary>Creates the packets that carry a <see cref="Reason"/>.</summary>
internal static class Replies
{
    /// <summary>Returns null for QoS 0, which has no answer.</summary>
    public static MqttPacket? ToPublish(MqttPublishPacket packet, Reason reason) =>
        packet.QualityOfServiceLevel switch
        {
            MqttQualityOfServiceLevel.AtLeastOnce => new MqttPubAckPacket
            {
                PacketIdentifier = packet.PacketIdentifier,
                ReasonCode = (MqttPubAckReasonCode)reason,
            },
            MqttQualityOfServiceLevel.ExactlyOnce => new MqttPubRecPacket
            {
                PacketIdentifier = packet.PacketIdentifier,
                ReasonCode = (MqttPubRecReasonCode)reason,
            },
            _ => null,
        };

    /// <summary>Changes the reason in an answer from <see cref="ToPublish"/>.</summary>
    public static void SetReason(MqttPacket answer, Reason reason)
    {
        (answer as MqttPubAckPacket)?.ReasonCode = (MqttPubAckReasonCode)reason;
        (answer as MqttPubRecPacket)?.ReasonCode = (MqttPubRecReasonCode)reason;
    }

    /// <summary>Returns null if the connection must be closed without an answer.</summary>
    public static MqttPacket? RefuseConnect(Reason reason, bool isVersion5)
    {
        // Clients such as Mosquitto's give up after any refusal, but retry after a lost connection.
        if (reason == Reason.ServerShuttingDown)
        {
            return null;
        }

        if (!isVersion5 && reason is Reason.MalformedPacket or Reason.ProtocolError
            or Reason.PacketTooLarge or Reason.NameInvalid)
        {
            return null;
        }

        var code = (MqttConnectReasonCode)reason;
        return new MqttConnAckPacket
        {
            ReasonCode = Enum.IsDefined(code) ? code : MqttConnectReasonCode.ServerUnavailable,
            ReturnCode = reason switch
            {
                Reason.UnsupportedVersion =>
                    MqttConnectReturnCode.ConnectionRefusedUnacceptableProtocolVersion,
                Reason.ClientIdInvalid => MqttConnectReturnCode.ConnectionRefusedIdentifierRejected,
                Reason.BadCredentials =>
                    MqttConnectReturnCode.ConnectionRefusedBadUsernameOrPassword,
                Reason.NotAuthorized => MqttConnectReturnCode.ConnectionRefusedNotAuthorized,
                _ => MqttConnectReturnCode.ConnectionRefusedServerUnavailable,
            },

            // The codec would announce their absence, and some clients would remember that.
            MaximumQoS = MqttQualityOfServiceLevel.ExactlyOnce,
            RetainAvailable = true,
        };
    }

    /// <summary>Returns null for version 3.1.1, in which only clients send DISCONNECT.</summary>
    public static MqttPacket? Disconnect(Reason reason, bool isVersion5) => isVersion5
        ? new MqttDisconnectPacket { ReasonCode = (MqttDisconnectReasonCode)reason }
        : null;
}
