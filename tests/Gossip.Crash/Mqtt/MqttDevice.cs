using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// A client that publishes numbered messages and subscribes to those of all devices. It announces
/// itself as online after each connect, and has the will "offline". Half of the devices use QoS 2.
/// </summary>
internal sealed class MqttDevice(int index, Uri[] nodes, MqttLedger ledger, bool isPersistent)
    : IDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(100);

    private readonly PlainMqttClient _client = new($"device-{index}")
    {
        IsPersistent = isPersistent,
        Qos = 1 + (index / 2 % 2),
        Will = ($"status/{index}", "offline"),
        OnMessage = payload => ledger.RecordDelivery(index, BitConverter.ToInt64(payload)),
    };

    private Task? _subscribing;

    public bool IsSubscribed => _subscribing is { IsCompleted: true };

    public int Connects { get; private set; }

    public int SessionsLost { get; private set; }

    public int Acknowledged { get; private set; }

    /// <summary>Connects to the other node whenever a connection ends or fails.</summary>
    public async Task StayConnectedAsync(CancellationToken stop)
    {
        for (var attempt = index; ; attempt++)
        {
            if (await _client.TryConnectAsync(nodes[attempt % nodes.Length]).WaitAsync(stop))
            {
                Connects++;
                if (!_client.HasResumed)
                {
                    SessionsLost += IsSubscribed ? 1 : 0;
                    _subscribing = _client.SubscribeAsync("data/#");
                }

                _ = _client.PublishAsync($"status/{index}", "online"u8, retain: true);
                await _client.Closed.WaitAsync(stop);
            }

            await Task.Delay(ReconnectDelay, TimeProvider.System, stop);
        }
    }

    public async Task PublishAsync(TimeSpan interval, CancellationToken stop)
    {
        using var ticks = new PeriodicTimer(interval);
        while (await ticks.WaitForNextTickAsync(stop))
        {
            var message = ledger.NextNumber();
            await _client.PublishAsync($"data/{index}", BitConverter.GetBytes(message))
                .WaitAsync(stop);
            ledger.RecordAcknowledgement(message);
            Acknowledged++;
        }
    }

    public void MoveToOtherNode() => _client.Drop();

    public void Dispose() => _client.Dispose();
}
