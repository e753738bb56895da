using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>Sites that run in this process, with their stores in memory.</summary>
/// <param name="topics">The topics that each site gets from its hub.</param>
internal sealed class RunningSites(string[] topics)
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    /// <summary>The timers of 500 actor systems would otherwise keep the machine busy.</summary>
    private const string SiteAkka = "akka.scheduler.tick-duration = 100ms";

    private readonly Dictionary<string, P256Signer> _keys = [];
    private readonly Dictionary<string, MemoryStore> _stores = [];
    private readonly Dictionary<string, GossipNode> _nodes = [];

    public IReadOnlyCollection<GossipNode> Nodes => _nodes.Values;

    /// <summary>The site and the text of each message.</summary>
    public HashSet<string> Published { get; } = [];

    public IEnumerable<(P256Signer Key, MemoryStore Store)> Stores =>
        _stores.Select(site => (_keys[site.Key], site.Value));

    public static Task<GossipNode> StartNodeAsync(GossipOptions options, GossipDependencies parts)
        => GossipNode.StartAsync(
            options with { Listen = null, Cluster = false }, parts, NullLoggerFactory.Instance,
            TimeProvider.System);

    /// <summary>Creates keys until there are so many sites, and returns all sites.</summary>
    public FleetSite[] Create(int total)
    {
        while (_keys.Count < total)
        {
            _keys.Add($"shop-{_keys.Count}", P256Signer.Generate());
        }

        return [.. _keys.Select(site => new FleetSite(site.Key, [$"{site.Value.Self}"]))];
    }

    /// <summary>Starts the sites that do not run yet, and waits until they have their topics.
    /// </summary>
    public async Task StartAsync(string[] hubAddresses, Did[] hubKeys)
    {
        var options =
            GossipOptions.Site with { Bootstrap = hubAddresses, JoinOffersFrom = hubKeys };

        // Every site verifies the invitations of all others, and here they share one machine.
        foreach (var some in _keys.Keys.Except(_nodes.Keys).ToList().Chunk(25))
        {
            foreach (var name in some)
            {
                _stores.TryAdd(name, new());
                _nodes[name] = await StartNodeAsync(
                    options,
                    new() { Signer = _keys[name], Store = _stores[name], Akka = SiteAkka });
            }

            await Task.WhenAll(
                from name in some
                from topic in topics
                select _nodes[name].WaitForCatchUpAsync(topic)).WaitAsync(Deadline);
        }
    }

    /// <summary>The sites keep their stores for the next start.</summary>
    public async Task StopAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(site => site.DisposeAsync().AsTask()));
        _nodes.Clear();
    }

    public async Task PublishAtEachAsync(int messages, bool waitsForHub)
    {
        var options = waitsForHub
            ? new PublishOptions { Acks = Acks.Peers(1), AcksTimeout = Deadline }
            : null;
        for (var i = 0; i < messages; i++)
        {
            foreach (var (name, site) in _nodes)
            {
                var text = $"sale-{Published.Count}";
                await site.PublishAsync(FleetTopics.OwnSite, text, options);
                Published.Add($"{name} {text}");
            }
        }
    }
}
