using Gossip.FusionCache;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.DangerZone;

namespace Gossip.NodeSimulation.Caching;

/// <summary>
/// FusionCache with the backplane, and with a distributed cache if it is "shared". With "warm",
/// each instance loads all keys before its node starts.
/// </summary>
internal sealed class CacheFeature : Feature
{
    /// <summary>No entry expires, not even by a wrong clock, so that expiry hides no fault.
    /// </summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1000);

    private static readonly TimeSpan FactoryTime = TimeSpan.FromMilliseconds(1);
    private static readonly string[] Keys = ["a1", "a2", "b1", "b2"];

    private readonly SortedSet<string> _usedKeys = new(Keys, StringComparer.Ordinal);
    private readonly SharedCache _shared = new();
    private readonly CacheHistory _history;
    private readonly Dictionary<(Machine Reader, string Key), Finding?> _lastReads = [];

    public CacheFeature() => _history = new(this);

    public override string Name => "cache";

    /// <summary>
    /// The third seed has three members. An outage needs them to hide a change from an instance
    /// that still has a peer, and so does not drop its entries every minute.
    /// </summary>
    public override IReadOnlyList<PlotKind> Plots =>
        [PlotKind.Absences, PlotKind.Failures, PlotKind.Outage, PlotKind.WrongClock, PlotKind.Fork];

    public bool IsShared => Settings.Has("shared");

    public override string PlanSettings(Dice dice) =>
        dice.Pick("", "warm", "shared", "shared warm");

    /// <summary>Steps come in bursts for one key, so that calls overtake notifications.</summary>
    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;

        // A clear repairs every stale entry, so most stories have none.
        var clears = dice.Pick(0, 0, 0.15);
        foreach (var moment in plan.PickMoments(10, 24))
        {
            var (key, spread) = (dice.Pick(Keys), dice.Pick(0.005, 1, 5));
            string[] steps =
            [
                PlanRemoval(plan, key, clears), $"{dice.Pick("set", "load")} key={key}",
                $"load key={key}", "read",
            ];
            foreach (var step in dice.PickSeveral(steps, dice.Next(1, 5)))
            {
                plan.Add(moment + dice.Seconds(0, spread), $"{step} at={plan.PickMember()}");
            }
        }

        // The node of the plot changes what another instance has just loaded.
        foreach (var (at, node) in plan.PickCalls(0, 0))
        {
            var key = dice.Pick(Keys);
            var reader = dice.Pick(plan.Members.Except([node]).DefaultIfEmpty(node).ToList());
            plan.Add(at - 0.5, $"load key={key} at={reader}");
            plan.Add(at, $"{dice.Pick("set", "remove")} key={key} at={node}");
        }

        new WitnessPlan(plan).AddSteps();
    }

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        // FusionCache's log has ids of operations that differ between runs.
        var cache = services.AddFusionCache().WithoutLogger().WithOptions(options =>
        {
            options.SetInstanceId($"{instance}-{instance.CreatedAt.Ticks}");
            options.DefaultEntryOptions.Duration = Lifetime;
            options.TagsDefaultEntryOptions.Duration = Lifetime;
            options.TagsDefaultEntryOptions.DistributedCacheDuration = Lifetime;

            // Its timer outlives a cache that is disposed of within a second.
            options.EnableBestPracticesAdvisor = false;
        });
        cache.WithGossipBackplane();
        if (IsShared)
        {
            cache.WithDistributedCache(_shared, new JsonCacheSerializer());
        }

        if (Settings.Has("warm"))
        {
            var warmUp = new WarmUpService(() => WarmUpAsync(instance));
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(warmUp));
        }
    }

    /// <summary>The backplane starts when the cache is first resolved.</summary>
    public override void OnStarted(Instance instance) => CacheOf(instance);

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "read" => ReadAllAsync,
        "load" => instance => LoadAsync(instance, step),
        _ => instance => ChangeAsync(instance, step),
    });

    public override Task AuditAsync(Instance instance) => ReadAllAsync(instance);

    public override IEnumerable<Finding> FindUnmet() => _lastReads
        .Where(read => Machines.Contains(read.Key.Reader))
        .Select(read => read.Value)
        .OfType<Finding>();

    private static string PlanRemoval(Planner plan, string key, double clears) =>
        plan.Dice.Chance(clears)
            ? $"clear {plan.Maybe(0.5, "fail-safe")}"
            : plan.Dice.Pick(
                $"{plan.Dice.Pick("remove", "expire")} key={key}",
                $"remove-tag tag={CacheChange.TagOf(key)}");

    private static IFusionCache CacheOf(Instance instance) =>
        instance.Services.GetRequiredService<IFusionCache>();

    private static string[] TagsOf(Command step) => [CacheChange.TagOf(step.Text("key"))];

    private async Task ChangeAsync(Instance instance, Command step)
    {
        var cache = CacheOf(instance);
        var change = _history.Begin(instance, step);
        await (step.Verb switch
        {
            "set" => cache.SetAsync(step.Text("key"), change.Number, tags: TagsOf(step)),
            "remove" => cache.RemoveAsync(step.Text("key")),
            "expire" => cache.ExpireAsync(step.Text("key")),
            "remove-tag" => cache.RemoveByTagAsync(step.Text("tag")),
            "clear" => cache.ClearAsync(allowFailSafe: step.Has("fail-safe")),
            _ => throw step.Unknown(),
        });
        change.Ended = World.Now;
        instance.Note($"made cache change {change.Number}");
    }

    private async Task WarmUpAsync(Instance instance)
    {
        foreach (var key in Keys)
        {
            await LoadAsync(instance, Command.Parse($"cache.load key={key} warm-up"));
        }
    }

    private async Task LoadAsync(Instance instance, Command step)
    {
        var key = step.Text("key");
        _usedKeys.Add(key);
        CacheChange? write = null;
        var value = await CacheOf(instance).GetOrSetAsync<int>(
            key, (_, _) => ComputeAsync(), tags: TagsOf(step));
        write?.Ended = World.Now;
        RecordRead(instance, key, value);

        async Task<int> ComputeAsync()
        {
            RecordRead(instance, key, null);
            write = _history.Begin(instance, step);
            await instance.DelayAsync(FactoryTime);
            return write.Number;
        }
    }

    private async Task ReadAllAsync(Instance instance)
    {
        foreach (var key in _usedKeys.ToList())
        {
            var found = await CacheOf(instance).TryGetAsync<int>(key);
            RecordRead(instance, key, found.HasValue ? found.Value : null);
        }
    }

    private void RecordRead(Instance instance, string key, int? value)
    {
        if (value is null)
        {
            instance.Note($"cache lacks {key}");
            _history.CheckMiss(instance, key);
            _lastReads.Remove((instance.Machine, key));
        }
        else
        {
            instance.Note($"cache has {key}={value}");
            _lastReads[(instance.Machine, key)] = _history.CheckHit(instance, key, value.Value);
        }
    }
}
