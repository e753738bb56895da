using System.Net.Sockets;

namespace Gossip.Actors.Api.Packages;

/// <summary>Keeps the MQTT package within its share of the process's file descriptors.</summary>
internal static class MqttDescriptors
{
    /// <inheritdoc cref="DescriptorReserve.TryAcceptAsync"/>
    public static ValueTask<Socket?> TryAcceptAsync(
        Socket listening, TimeProvider time, CancellationToken stop) =>
        DescriptorReserve.Mqtt.TryAcceptAsync(listening, time, stop);

    /// <summary>Returns the limit and how many more clients fit; null without a limit.</summary>
    public static (int Limit, int Clients)? MeasureRoom()
    {
        if (FileDescriptors.ReadLimit() is not { } limit)
        {
            return null;
        }

        var usable = limit - DescriptorReserve.Mqtt.SizeUnder(limit);
        return (limit, Math.Max(0, usable - FileDescriptors.CountOpen()));
    }
}
