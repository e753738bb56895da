using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Keys;
using Gossip.Actors.Transport;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests;

/// <summary>Applications with a cache and a node, on a network that a test can cut.</summary>
internal sealed class CacheRig : IAsyncDisposable
{
    /// <summary>So long that only a test's clock lets it pass.</summary>
    public static readonly TimeSpan Keep = TimeSpan.FromHours(1);

    /// <summary>Longer than any delay of a message on a busy machine.</summary>
    public static readonly TimeSpan LongAgo = TimeSpan.FromMinutes(5);

    private static readonly string[] Names = ["a", "b"];

    private readonly MemoryNetwork _network = new();
    private readonly List<Instance> _instances = [];
    private readonly Dictionary<string, P256Signer> _keys =
        Names.ToDictionary(name => name, _ => P256Signer.Generate());

    /// <summary>Adds to the cache of each instance, after the backplane.</summary>
    public Action<IFusionCacheBuilder> Configure { get; set; } = _ => { };

    public Func<GossipOptions, GossipOptions> Adjust { get; set; } = options => options;

    /// <summary>If it is set, a test can move the time of all backplanes without their nodes.
    /// </summary>
    public ShiftedClock? BackplaneClock { get; init; }

    /// <summary>The instances that list both as cluster members. The others have none.</summary>
    public string[] Trusting { get; set; } = Names;

    /// <summary>How long an instance looks for a member, and waits for its answer.</summary>
    public TimeSpan MemberWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The options for an entry that only the local cache reads or writes.</summary>
    public static FusionCacheEntryOptions Local => new FusionCacheEntryOptions(Keep)
        .SetSkipDistributedCache(true, skipBackplaneNotifications: true);

    /// <summary>Keeps a connection open through the stalls of a busy machine.</summary>
    public static GossipOptions WithPatientLinks(GossipOptions options) => options with
    {
        Times = options.Times with { IdleTimeout = LongAgo, WriteTimeout = LongAgo },
    };

    public static Task UntilAsync(Func<bool> condition, string expected) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => expected);

    /// <summary>Waits until an instance has applied all that another one has sent.</summary>
    public static async Task DeliverAsync(Instance from, Instance to)
    {
        to.Hold("barrier");
        await from.Cache.RemoveAsync("barrier");
        await to.UntilGoneAsync("barrier");
    }

    public async Task<(Instance A, Instance B)> StartPairAsync()
    {
        var (a, b) = (Build("a"), Build("b"));
        await a.Host.StartAsync();
        await b.Host.StartAsync();
        await DeliverAsync(a, b);
        await DeliverAsync(b, a);
        return (a, b);
    }

    public Instance Build(string name)
    {
        var key = _keys[name];
        var members = Trusting.Contains(name) ? _keys.Values.ToArray() : [];
        var options = new GossipOptions
        {
            Network = "test",
            DataDirectory = null,
            Listen = $"{name}:1",
            Bootstrap = name == "a" ? [] : ["a:1"],
            Members = [.. members.Select(member => member.Self)],
            MembersOnly = false,
            Cluster = false,
            Retention = new() { MemoryKeep = Keep },
            Times = new()
            {
                RoundInterval = TimeSpan.FromSeconds(0.2),
                RedialMax = TimeSpan.FromMilliseconds(250),
                CatchUpTimeout = MemberWait,
                AcksTimeout = MemberWait,

                // On a busy machine, the default could make a node give up a gap.
                PullTimeout = TimeSpan.FromMinutes(1),
            },
        };
        options = Adjust(options);
        return Build(options, new()
        {
            Signer = key,
            Transport = new MemoryTransport(
                _network, name, key.Self, options.Times, options.Sizes, TimeProvider.System),
        });
    }

    public Instance Build(GossipOptions options, GossipDependencies? parts = null)
    {
        var (clock, logs) = (new ShiftedClock(), new LoggedWarnings());
        var builder = LoopbackHosts.CreateBuilder();
        clock.AddTo(builder.Services);
        if (BackplaneClock is not null)
        {
            builder.Services.AddSingleton(services => new BackplaneHost(services, BackplaneClock));
        }

        builder.Services.AddSingleton<ILoggerFactory>(logs);
        Configure(builder.Services.AddFusionCache().WithGossipBackplane().WithDefaultEntryOptions(
            new FusionCacheEntryOptions(Keep) { AllowBackgroundBackplaneOperations = false }));
        builder.Services.AddGossip(options).WithParts(_ => parts ?? new());
        _instances.Add(new(builder.Build(), clock, logs));
        return _instances[^1];
    }

    /// <summary>Disposes of a host without stopping it.</summary>
    public ValueTask DisposeOfAsync(Instance instance)
    {
        _instances.Remove(instance);
        return ((IAsyncDisposable)instance.Host).DisposeAsync();
    }

    public Task CutAsync()
    {
        Block();
        return UntilAsync(
            () => _instances.TrueForAll(instance => instance.Node.Status().PeersConnected == 0),
            "the nodes are disconnected");
    }

    /// <summary>Keeps the nodes from connecting, also before they have started.</summary>
    public void Block() => _network.Cut("a", "b");

    public void Heal() => _network.Heal("a", "b");

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_instances.Select(async instance =>
        {
            await instance.Host.StopAsync();
            await ((IAsyncDisposable)instance.Host).DisposeAsync();
        }));

    internal sealed record Instance(IHost Host, ShiftedClock Clock, LoggedWarnings Logs)
    {
        public IFusionCache Cache => Host.Services.GetRequiredService<IFusionCache>();

        public GossipNode Node => Host.Services.GetRequiredService<GossipNode>();

        /// <summary>Caches entries on this instance only. Each has its key as a tag.</summary>
        public void Hold(params string[] keys) =>
            Array.ForEach(keys, key => Cache.Set(key, "old", Local, [key]));

        public bool Has(string key) => Cache.TryGet<string>(key, Local).HasValue;

        public Task UntilGoneAsync(string key) => UntilAsync(() => !Has(key), $"'{key}' is gone");
    }
}
