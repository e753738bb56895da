using System.Diagnostics;
using Gossip.Host.Output;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// Kills and partitions two nodes while MQTT devices publish and move between them. Afterwards,
/// each device must have every acknowledged message, and its retained status must be "online".
/// </summary>
internal sealed class MqttRun(int faults, int rate, int seed, Action<string> note)
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private const int Devices = 12;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Random _random = new(seed);
    private readonly MqttLedger _ledger = new(Devices);
    private readonly List<Task> _loops = [];
    private MqttNode[] _nodes = [];
    private MqttDevice[] _devices = [];
    private int _kills;
    private int _partitions;

    /// <summary>The devices use clean sessions, so the ledger must find messages missing.</summary>
    public bool IsControl { get; init; }

    public async Task<MqttReport> RunAsync(CancellationToken stop)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-mqtt-trial-");
        var ports = Ports.Find(4);
        _nodes = [.. Enumerable.Range(0, 2).Select(i => new MqttNode(
            Path.Combine(folder.FullName, $"node-{i}"), ports[i], ports[2 + i],
            line => note($"node {i}: {line}")))];
        _devices = [.. Enumerable.Range(0, Devices).Select(i => new MqttDevice(
            i, [.. _nodes.Select(node => node.Address)], _ledger, isPersistent: !IsControl))];
        using var running = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await Task.WhenAll(_nodes.Select(StartAsync));
            _loops.AddRange(_devices.Select(device => device.StayConnectedAsync(running.Token)));
            await RequireAsync(() => _devices.All(d => d.IsSubscribed), "subscribe", stop);
            await CauseFaultsAsync(running.Token);
            return await AuditAsync(stop);
        }
        finally
        {
            await running.CancelAsync();
            Array.ForEach(_devices, device => device.Dispose());
            await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Counts the retained statuses that a new subscriber gets as "online".</summary>
    private static async Task<int> CountOnlineAsync(MqttNode node, CancellationToken stop)
    {
        List<bool> statuses = [];
        var counted = new TaskCompletionSource<int>();
        using var reader = new PlainMqttClient("")
        {
            OnMessage = payload =>
            {
                statuses.Add(payload.SequenceEqual("online"u8));
                if (statuses.Count == Devices)
                {
                    counted.SetResult(statuses.Count(isOnline => isOnline));
                }
            },
        };
        _ = reader.SubscribeAsync("status/+");
        await reader.TryConnectAsync(node.Address).WaitAsync(Deadline, stop);
        await Task.WhenAny(
            counted.Task, reader.Closed, Task.Delay(Deadline, TimeProvider.System, stop));
        return counted.Task.IsCompleted ? await counted.Task : 0;
    }

    private Task StartAsync(MqttNode node) => node.StartAsync(_nodes.Single(n => n != node));

    private async Task CauseFaultsAsync(CancellationToken stop)
    {
        using var load = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var interval = TimeSpan.FromSeconds(Math.Max(0.001, (double)Devices / rate));
        _loops.AddRange(_devices.Select(device => device.PublishAsync(interval, load.Token)));
        await WaitForProgressAsync(stop);
        for (var fault = 0; fault < faults; fault++)
        {
            // The other faults begin while the nodes are still recovering from the previous one.
            if (fault % 3 == 0)
            {
                await WaitForDeliveriesAsync(stop);
            }

            note($"fault {fault + 1} of {faults}: {_ledger.Acknowledged} acknowledged");
            await (fault % 2 == 1 ? PartitionAsync(stop)
                : fault % 10 == 4 ? KillBothAsync()
                : KillAsync(_nodes[_random.Next(2)], stop));
            await MoveDevicesAsync(stop);
        }

        await load.CancelAsync();
    }

    private async Task KillAsync(MqttNode node, CancellationToken stop)
    {
        _kills++;
        node.Kill();
        await WaitForProgressAsync(stop);
        await ProlongFaultAsync(stop);
        await StartAsync(node);
    }

    private Task KillBothAsync()
    {
        _kills += _nodes.Length;
        Array.ForEach(_nodes, node => node.Kill());
        return Task.WhenAll(_nodes.Select(StartAsync));
    }

    private async Task PartitionAsync(CancellationToken stop)
    {
        _partitions++;
        Array.ForEach(_nodes, node => node.Proxy.Cut());
        await WaitForProgressAsync(stop);
        await MoveDevicesAsync(stop);
        await ProlongFaultAsync(stop);
        Array.ForEach(_nodes, node => node.Proxy.Heal());
    }

    /// <summary>Most faults last long enough for a node to publish the other's wills.</summary>
    private Task ProlongFaultAsync(CancellationToken stop) => Task.Delay(
        MqttNode.NodeTimeout * 2.5 * Math.Sqrt(_random.NextDouble()), TimeProvider.System, stop);

    private Task MoveDevicesAsync(CancellationToken stop)
    {
        foreach (var device in _random.GetItems(_devices, Devices / 2))
        {
            device.MoveToOtherNode();
        }

        return WaitForProgressAsync(stop);
    }

    private Task WaitForProgressAsync(CancellationToken stop)
    {
        var before = _devices.ToDictionary(device => device, device => device.Acknowledged);
        return RequireAsync(
            () => _devices.All(d => d.Acknowledged >= before[d] + 3), "publish", stop);
    }

    private async Task WaitForDeliveriesAsync(CancellationToken stop)
    {
        var now = _ledger.NextNumber();
        await WaitUntilAsync(
            () => Task.FromResult(IsControl || _ledger.CountMissing(before: now) == 0), stop);
    }

    private async Task<MqttReport> AuditAsync(CancellationToken stop)
    {
        await WaitForDeliveriesAsync(stop);

        // A will that is still due must get its chance to overwrite a status.
        await Task.Delay(MqttNode.NodeTimeout * 2, TimeProvider.System, stop);
        var notOnline = 0;
        await WaitUntilAsync(AreAllOnlineAsync, stop);
        return new(Devices, _kills, _partitions)
        {
            Connects = _devices.Sum(device => device.Connects),
            Acknowledged = _ledger.Acknowledged,
            Missing = _ledger.CountMissing(),
            Repeated = _ledger.Repeated,
            SessionsLost = _devices.Sum(device => device.SessionsLost),
            NotOnline = notOnline,
        };

        async Task<bool> AreAllOnlineAsync()
        {
            var online = await Task.WhenAll(_nodes.Select(node => CountOnlineAsync(node, stop)));
            notOnline = online.Sum(count => Devices - count);
            return notOnline == 0;
        }
    }

    private async Task RequireAsync(Func<bool> isDone, string action, CancellationToken stop)
    {
        if (!await WaitUntilAsync(() => Task.FromResult(isDone()), stop))
        {
            throw CommandException.Failed(
                "mqtt-stalled", $"A device could not {action} within {Deadline}.");
        }
    }

    /// <summary>Returns false after the deadline, and throws if a device has failed.</summary>
    private async Task<bool> WaitUntilAsync(Func<Task<bool>> isDone, CancellationToken stop)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Deadline;)
        {
            await Task.WhenAll(_loops.Where(loop => loop.IsFaulted));
            if (await isDone())
            {
                return true;
            }

            await Task.Delay(PollInterval, TimeProvider.System, stop);
        }

        return false;
    }
}
