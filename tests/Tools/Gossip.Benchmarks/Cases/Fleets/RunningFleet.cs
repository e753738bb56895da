using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// A hub whose nodes are processes with SQLite, and sites that run in this process with their
/// stores in memory. They are connected by TLS over loopback.
/// </summary>
internal sealed class RunningFleet(Settings settings) : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = RunningSites.Deadline;

    private readonly string _folder =
        Path.Combine(settings.Directory, $"gossip-fleet-{Environment.ProcessId}");

    private readonly List<Did> _hubKeys = [];
    private readonly RunningSites _sites = new([FleetTopics.OwnSite, FleetTopics.Common]);

    public List<NodeProcess> Hubs { get; } = [];

    public int Published => _sites.Published.Count;

    /// <summary>Whether a consumer group on the hub handles the messages of all sites.</summary>
    public bool HasGroup { get; init; } = true;

    public IEnumerable<(P256Signer Key, MemoryStore Store)> SiteStores => _sites.Stores;

    public async Task StartHubAsync(int nodes)
    {
        var directories = Enumerable.Range(0, nodes)
            .Select(i => Path.Combine(_folder, $"hub{i}")).ToList();
        foreach (var directory in directories)
        {
            // Each node must know both keys when it starts, and a first start creates the key.
            await using var node =
                await RunningSites.StartNodeAsync(new() { DataDirectory = directory }, new());
            _hubKeys.Add(node.Did);
        }

        foreach (var directory in directories)
        {
            Hubs.Add(Launch(directory));
            await OpenAsync(Hubs[^1], NodeCluster.AnyPort);
        }
    }

    public async Task RestartHubAsync(int index)
    {
        using var killed = Hubs[index];
        Hubs[index] = Launch(killed.Directory);
        await OpenAsync(Hubs[index], killed.Address);
    }

    /// <summary>Adds the first so many sites with one call, including those that exist.</summary>
    public Task AddSitesAsync(int total) => Hubs[0].AskAsync(
        "add", new() { ["sites"] = JsonSerializer.SerializeToNode(_sites.Create(total)) });

    public Task StartSitesAsync() =>
        _sites.StartAsync([.. Hubs.Select(hub => hub.Address)], [.. _hubKeys]);

    public Task StopSitesAsync() => _sites.StopAsync();

    public Task PublishAtEachSiteAsync(int messages, bool waitsForHub = false) =>
        _sites.PublishAtEachAsync(messages, waitsForHub);

    /// <summary>Publishes to the common topic, and waits until all sites have read it.</summary>
    public async Task BroadcastAsync()
    {
        await Hubs[0].AskAsync("broadcast");
        await Task.WhenAll(_sites.Nodes.Select(site => site
            .SubscribeAsync<byte[]>(FleetTopics.Common, new() { Start = StartAt.Beginning })
            .FirstAsync().AsTask())).WaitAsync(Deadline);
    }

    public string[] ReadHandled() =>
    [
        .. Hubs.Select(hub => Path.Combine(hub.Directory, HubWorker.HandledFile))
            .Where(File.Exists).SelectMany(File.ReadAllLines),
    ];

    public Task WaitUntilHandledAsync() => WaitForZeroAsync(
        () => Task.FromResult(_sites.Published.Except(ReadHandled()).Count()),
        "messages were not handled");

    public Task WaitUntilInSyncAsync(NodeProcess hub) => WaitForZeroAsync(
        async () => _sites.Nodes.Count - (int)(await hub.AskAsync("sites"))["in_sync"]!,
        "sites are not in sync with the hub");

    public async ValueTask DisposeAsync()
    {
        await StopSitesAsync();
        Hubs.ForEach(hub => hub.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static NodeProcess Launch(string directory) =>
        NodeProcess.Launch(directory, [.. Self.Command, HubWorker.Verb]);

    private static async Task WaitForZeroAsync(Func<Task<int>> count, string failure)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (await count() is > 0 and var left)
        {
            if (TimeProvider.System.GetElapsedTime(began) > Deadline)
            {
                throw new BenchmarkException($"{left} {failure}.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        }
    }

    private async Task OpenAsync(NodeProcess hub, string listen)
    {
        var keys = JsonSerializer.SerializeToNode(_hubKeys.Select(key => $"{key}"));
        await hub.AskAsync("configure", new() { ["hubs"] = keys, ["group"] = HasGroup });
        await hub.OpenAsync(listen, Hubs.Except([hub]).Select(other => other.Address), 0, null);
    }
}
