using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// A hub whose nodes are processes with SQLite, and sites that run in this process with their
/// stores in memory. They are connected by TLS over loopback.
/// </summary>
internal sealed class RunningFleet(Settings settings) : IAsyncDisposable
{
    /// <summary>The timers of 500 actor systems would otherwise keep the machine busy.</summary>
    private const string SiteAkka = "akka.scheduler.tick-duration = 100ms";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private readonly string _folder =
        Path.Combine(settings.Directory, $"gossip-fleet-{Environment.ProcessId}");

    private readonly List<Did> _hubKeys = [];
    private readonly Dictionary<string, P256Signer> _siteKeys = [];
    private readonly Dictionary<string, MemoryStore> _siteStores = [];
    private readonly Dictionary<string, GossipNode> _sites = [];
    private readonly HashSet<string> _published = [];

    public List<NodeProcess> Hubs { get; } = [];

    public int Published => _published.Count;

    /// <summary>Whether a consumer group on the hub handles the messages of all sites.</summary>
    public bool HasGroup { get; init; } = true;

    public IEnumerable<(P256Signer Key, MemoryStore Store)> SiteStores =>
        _siteStores.Select(site => (_siteKeys[site.Key], site.Value));

    public async Task StartHubAsync(int nodes)
    {
        var directories = Enumerable.Range(0, nodes)
            .Select(i => Path.Combine(_folder, $"hub{i}")).ToList();
        foreach (var directory in directories)
        {
            // Each node must know both keys when it starts, and a first start creates the key.
            await using var node = await StartAsync(new() { DataDirectory = directory }, new());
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
    public Task AddSitesAsync(int total)
    {
        while (_siteKeys.Count < total)
        {
            _siteKeys.Add($"shop-{_siteKeys.Count}", P256Signer.Generate());
        }

        var sites = _siteKeys.Select(site => new FleetSite(site.Key, [$"{site.Value.Self}"]));
        return Hubs[0].AskAsync("add", new() { ["sites"] = JsonSerializer.SerializeToNode(sites) });
    }

    /// <summary>Starts the sites that do not run yet, and waits until they have their topics.
    /// </summary>
    public async Task StartSitesAsync()
    {
        var options = GossipOptions.Site with
        {
            Bootstrap = [.. Hubs.Select(hub => hub.Address)],
            JoinOffersFrom = _hubKeys,
        };

        // Every site verifies the invitations of all others, and here they share one machine.
        foreach (var some in _siteKeys.Keys.Except(_sites.Keys).ToList().Chunk(25))
        {
            foreach (var name in some)
            {
                _siteStores.TryAdd(name, new());
                _sites[name] = await StartAsync(
                    options,
                    new() { Signer = _siteKeys[name], Store = _siteStores[name], Akka = SiteAkka });
            }

            await Task.WhenAll(
                from name in some
                from topic in new[] { FleetTopics.OwnSite, FleetTopics.Common }
                select _sites[name].WaitForCatchUpAsync(topic)).WaitAsync(Deadline);
        }
    }

    /// <summary>The sites keep their stores for the next start.</summary>
    public async Task StopSitesAsync()
    {
        await Task.WhenAll(_sites.Values.Select(site => site.DisposeAsync().AsTask()));
        _sites.Clear();
    }

    public async Task PublishAtEachSiteAsync(int messages, bool waitsForHub = false)
    {
        var options = waitsForHub
            ? new PublishOptions { Acks = Acks.Peers(1), AcksTimeout = Deadline }
            : null;
        for (var i = 0; i < messages; i++)
        {
            foreach (var (name, site) in _sites)
            {
                var text = $"sale-{_published.Count}";
                await site.PublishAsync(FleetTopics.OwnSite, text, options);
                _published.Add($"{name} {text}");
            }
        }
    }

    /// <summary>Publishes to the common topic, and waits until all sites have read it.</summary>
    public async Task BroadcastAsync()
    {
        await Hubs[0].AskAsync("broadcast");
        await Task.WhenAll(_sites.Values.Select(site => site
            .SubscribeAsync<byte[]>(FleetTopics.Common, new() { Start = StartAt.Beginning })
            .FirstAsync().AsTask())).WaitAsync(Deadline);
    }

    public string[] ReadHandled() =>
    [
        .. Hubs.Select(hub => Path.Combine(hub.Directory, HubWorker.HandledFile))
            .Where(File.Exists).SelectMany(File.ReadAllLines),
    ];

    public Task WaitUntilHandledAsync() => WaitForZeroAsync(
        () => Task.FromResult(_published.Except(ReadHandled()).Count()),
        "messages were not handled");

    public Task WaitUntilInSyncAsync(NodeProcess hub) => WaitForZeroAsync(
        async () => _sites.Count - (await hub.AskAsync("sites"))["in_sync"]!.GetValue<int>(),
        "sites are not in sync with the hub");

    public async ValueTask DisposeAsync()
    {
        await StopSitesAsync();
        Hubs.ForEach(hub => hub.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static NodeProcess Launch(string directory) =>
        NodeProcess.Launch(directory, [.. Self.Command, HubWorker.Verb]);

    private static Task<GossipNode> StartAsync(GossipOptions options, GossipDependencies parts) =>
        GossipNode.StartAsync(
            options with { Listen = null, Cluster = false }, parts, NullLoggerFactory.Instance,
            TimeProvider.System);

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
