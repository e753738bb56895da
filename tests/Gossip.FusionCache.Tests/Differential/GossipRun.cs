using Gossip.Actors.Hosting;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests.Differential;

/// <summary>Runs a script with this backplane, on nodes that are connected over TCP.</summary>
internal sealed class GossipRun(Script script, string redis) : ScriptRun(script, redis)
{
    private readonly Dictionary<int, string> _addresses = [];
    private readonly ShiftedClock _clock = new();

    public LoggedWarnings Logs { get; } = new();

    protected override void AddBackplane(int instance, IFusionCacheBuilder cache)
    {
        // A new cache also applies the changes of the moment before its creation. That moment is
        // longer on a slow machine, so the backplanes are told that minutes have passed.
        _clock.Skip(CacheRig.LongAgo);
        cache.Services.AddSingleton(services => new BackplaneHost(services, _clock));
        cache.WithGossipBackplane();

        _addresses[instance] = Ports.FindAddress();
        cache.Services.AddSingleton<ILoggerFactory>(Logs);
        var node = LoopbackHosts.OptionsOf(
            _addresses[instance], [.. Running.Select(other => _addresses[other])]);
        cache.Services.AddGossip(node with { Network = $"cache{Script.Seed}" });
    }
}
