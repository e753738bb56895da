using System.Collections.Concurrent;
using System.Text;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// A client that publishes numbered messages and subscribes to those of all devices. It announces
/// itself as online after each connect, and has the will "offline". Half of the devices use QoS 2.
/// </summary>
internal sealed class MqttDevice : IDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(100);

    private readonly Uri[] _nodes;
    private readonly MqttLedger _ledger;
    private readonly PlainMqttClient _client;
    private Task? _subscribing;

    public MqttDevice(int index, Uri[] nodes, MqttLedger ledger, bool isPersistent)
    {
        (Index, _nodes, _ledger) = (index, nodes, ledger);
        _client = new($"device-{index}")
        {
            IsPersistent = isPersistent,
            Qos = 1 + (index / 2 % 2),
            Will = ($"status/{index}", "offline"),
            OnNamedMessage = Receive,
        };
    }

    public int Index { get; }

    /// <summary>The node to which it is connected, or whose CONNACK it waits for.</summary>
    public Uri? Node { get; private set; }

    /// <summary>The last text that it got for each name, except for numbered messages.</summary>
    public ConcurrentDictionary<string, string> Values { get; } = [];

    public bool IsSubscribed => _subscribing is { IsCompleted: true };

    public int Connects { get; private set; }

    public int SessionsLost { get; private set; }

    public int Acknowledged { get; private set; }

    /// <summary>Connects to the other node whenever a connection ends or fails.</summary>
    public async Task StayConnectedAsync(CancellationToken stop)
    {
        for (var attempt = Index; ; attempt++)
        {
            Node = _nodes[attempt % _nodes.Length];
            if (await _client.TryConnectAsync(Node).WaitAsync(stop))
            {
                Connects++;
                if (!_client.HasResumed)
                {
                    SessionsLost += IsSubscribed ? 1 : 0;
                    _subscribing = _client.SubscribeAsync("data/#");
                }

                _ = _client.PublishAsync($"status/{Index}", "online"u8, retain: true);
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
            var message = _ledger.NextNumber();
            await _client.PublishAsync($"data/{Index}", BitConverter.GetBytes(message))
                .WaitAsync(stop);
            _ledger.RecordAcknowledgement(message);
            Acknowledged++;
        }
    }

    public Task SubscribeAsync(string filter) => _client.SubscribeAsync(filter);

    public Task RetainAsync(string name, string text) =>
        _client.PublishAsync(name, Encoding.UTF8.GetBytes(text), retain: true);

    public void MoveToOtherNode() => _client.Drop();

    /// <summary>Stops waiting for a node that does not answer, and tries the other one.</summary>
    public void GiveUp() => _client.GiveUp();

    public void Dispose() => _client.Dispose();

    private void Receive(string name, ReadOnlySpan<byte> payload)
    {
        if (name.StartsWith("data/", StringComparison.Ordinal))
        {
            _ledger.RecordDelivery(Index, BitConverter.ToInt64(payload));
        }
        else
        {
            Values[name] = Encoding.UTF8.GetString(payload);
        }
    }
}
