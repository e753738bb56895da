using System.Diagnostics;
using Gossip.Host.Output;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>The two nodes and the devices of an <see cref="MqttRun"/>.</summary>
internal sealed class MqttRig : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private const int DeviceCount = 12;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-mqtt-trial-");
    private readonly List<Task> _loops = [];
    private readonly CancellationTokenSource _running;
    private readonly TimeSpan _interval;
    private CancellationTokenSource? _load;

    public MqttRig(
        int rate, int seed, bool isPersistent, Action<string> note, CancellationToken stop)
    {
        _running = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _interval = TimeSpan.FromSeconds(Math.Max(0.001, (double)DeviceCount / rate));
        Random = new(seed);
        var ports = Ports.Find(4);
        Nodes = [.. Enumerable.Range(0, 2).Select(i => new MqttNode(
            Path.Combine(_folder.FullName, $"node-{i}"), ports[i], ports[2 + i],
            line => note($"node {i}: {line}")))];
        Devices = [.. Enumerable.Range(0, DeviceCount).Select(i => new MqttDevice(
            i, [.. Nodes.Select(node => node.Address)], Ledger, isPersistent))];
    }

    public Random Random { get; }

    public MqttLedger Ledger { get; } = new(DeviceCount);

    public MqttNode[] Nodes { get; }

    public MqttDevice[] Devices { get; }

    public CancellationToken Stop => _running.Token;

    public MqttNode PeerOf(MqttNode node) => Nodes.Single(other => other != node);

    public Task StartAsync(MqttNode node) => node.StartAsync(PeerOf(node));

    public async Task StartAsync()
    {
        await Task.WhenAll(Nodes.Select(StartAsync));
        _loops.AddRange(Devices.Select(device => device.StayConnectedAsync(Stop)));
        await RequireAsync(() => Devices.All(device => device.IsSubscribed), "subscribe");
    }

    public void StartLoad()
    {
        _load?.Dispose();
        _load = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        _loops.AddRange(Devices.Select(device => device.PublishAsync(_interval, _load.Token)));
    }

    public Task StopLoadAsync() => _load!.CancelAsync();

    public void Partition() => Array.ForEach(Nodes, node => node.Proxy.Cut());

    public void Heal() => Array.ForEach(Nodes, node => node.Proxy.Heal());

    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, TimeProvider.System, Stop);

    /// <summary>Most faults last long enough for a node to publish the other's wills.</summary>
    public Task ProlongFaultAsync() =>
        DelayAsync(MqttNode.NodeTimeout * 2.5 * Math.Sqrt(Random.NextDouble()));

    public Task MoveDevicesAsync()
    {
        foreach (var device in Random.GetItems(Devices, DeviceCount / 2))
        {
            device.MoveToOtherNode();
        }

        return WaitForProgressAsync();
    }

    public Task WaitForProgressAsync()
    {
        var before = Devices.ToDictionary(device => device, device => device.Acknowledged);
        return RequireAsync(() => Devices.All(d => d.Acknowledged >= before[d] + 3), "publish");
    }

    public Task RequireAsync(Func<bool> isDone, string action) =>
        RequireAsync(() => Task.FromResult(isDone()), action);

    public async Task RequireAsync(Func<Task<bool>> isDone, string action)
    {
        if (!await WaitUntilAsync(isDone))
        {
            throw CommandException.Failed(
                "mqtt-stalled", $"A device could not {action} within {Deadline}.");
        }
    }

    /// <summary>Returns false after the deadline, and throws if a device has failed.</summary>
    public async Task<bool> WaitUntilAsync(Func<Task<bool>> isDone)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Deadline;)
        {
            await Task.WhenAll(_loops.Where(loop => loop.IsFaulted));
            if (await isDone())
            {
                return true;
            }

            await DelayAsync(PollInterval);
        }

        return false;
    }

    public async ValueTask DisposeAsync()
    {
        await _running.CancelAsync();
        Array.ForEach(Devices, device => device.Dispose());
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        _load?.Dispose();
        _running.Dispose();
        _folder.Delete(recursive: true);
    }
}
