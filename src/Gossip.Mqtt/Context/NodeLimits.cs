using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Telemetry;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Context;

/// <summary>Fits a listener's options to the limits of its node.</summary>
internal static class NodeLimits
{
    /// <summary>Warns of each option that a limit of the node or its process defeats.</summary>
    public static void WarnOfDefeated(MqttOptions options, int payloadLimit, ILogger logger)
    {
        if (options.OwnPayloadLimit is { } own && own > payloadLimit)
        {
            logger.PayloadLimitDefeated(own, payloadLimit);
        }

        var fitting = RecordRoom.CountOrdinarySubscriptions(payloadLimit);
        if (options.MaxSubscriptions > fitting)
        {
            logger.SubscriptionLimitDefeated(options.MaxSubscriptions, payloadLimit, fitting);
        }

        if (MqttDescriptors.MeasureRoom() is { } room && options.MaxConnections > room.Clients)
        {
            logger.ConnectionLimitDefeated(options.MaxConnections, room.Limit, room.Clients);
        }
    }

    /// <summary>Returns the options with the limit on payloads that is in effect.</summary>
    public static MqttOptions Apply(MqttOptions options, int payloadLimit) => options with
    {
        MaxPayloadBytes = Math.Min(options.OwnPayloadLimit ?? payloadLimit, payloadLimit),
    };
}
