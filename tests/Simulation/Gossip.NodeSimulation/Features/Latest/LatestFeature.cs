using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>A few keys that all members put, delete, read and watch, and their snapshots.</summary>
internal sealed class LatestFeature : Feature
{
    private const string Topic = "latest";

    private static readonly string[] KeyNames = ["a/x", "a", "ab/x", "a/x/y", "b/y"];

    private readonly Dictionary<Machine, ValueWatcher> _watchers = [];
    private readonly ValueAudit _audit;

    public LatestFeature()
    {
        Writer = new(this);
        Reader = new(this);
        Snapshots = new(this);
        _audit = new(this);
    }

    public override string Name => "latest";

    public ValueWriter Writer { get; }

    public ValueReader Reader { get; }

    public ValueSnapshots Snapshots { get; }

    /// <summary>The seconds in the setting "keep-deletions", or the default.</summary>
    public TimeSpan KeepDeletions => Settings.Has("keep-deletions")
        ? Settings.Duration("keep-deletions")
        : new GossipRetentionOptions().KeepDeletions;

    public override IReadOnlyList<Moment> Moments => [Moment.Receipt];

    public static ILatestValues<string> GetValues(Instance instance) =>
        instance.Services.GetRequiredKeyedService<ILatestValues<string>>(Topic);

    public override string PlanSettings(Dice dice) => dice.Pick("", "keep-deletions=30");

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        var keys = KeyNames[..dice.Pick(2, 3, 5)];
        foreach (var (at, node) in plan.PickCalls(15, 35))
        {
            var batch = plan.Maybe(0.25, $"batch={plan.NextNumber()}");
            var write = $"at={node} key={dice.Pick(keys)} n={plan.NextNumber()} {batch}";
            var expiry = plan.Maybe(0.4, $"ttl={dice.Pick(3, 20, 3_600)}");
            plan.Add(at, dice.Chance(0.25) ? $"delete {write}" : $"put {write} {expiry}");
        }

        // A version that is ahead of all clocks makes the next writes raise theirs.
        foreach (var at in plan.PickMoments(2, 3))
        {
            var (put, version) = ("put key=a/ahead", (int)at + 20);
            var batch = plan.Maybe(0.5, $"batch={plan.NextNumber()} batch-version={version + 1}");
            plan.Add(at, $"{put} at={plan.PickMember()} version={version} n={plan.NextNumber()}");
            plan.Add(at + 1, $"{put} at={plan.PickMember()} {batch} n={plan.NextNumber()}");
        }

        // The versions that callers give are few, so that many are equal or older.
        foreach (var at in plan.PickMoments(4, 8))
        {
            var version = ((int)at / 20) + dice.Next(2);
            var write = $"put at={plan.PickMember()} key=given version={version}";
            plan.Add(at, $"{write} n={plan.NextNumber()}");
            plan.Add(at + dice.Seconds(0, 1), $"{write} n={plan.NextNumber()}");
        }

        foreach (var at in plan.PickMoments(5, 15))
        {
            plan.Add(at, $"get at={plan.PickMember()}");
        }

        foreach (var at in plan.PickMoments(1, dice.Pick(1, 4, 8)))
        {
            plan.Add(at, $"snapshot at={plan.PickMember()}");
        }
    }

    public override void AddServices(Instance instance, IServiceCollection services) =>
        services.AddGossipLatest<string>(Topic, new() { KeepDeletions = KeepDeletions });

    public override void AddToNode(Instance instance, GossipBuilder gossip) =>
        gossip.AddLatest<string>(Topic, new() { KeepDeletions = KeepDeletions });

    public override void OnStarted(Instance instance)
    {
        var watcher = new ValueWatcher(this, instance);
        _watchers[instance.Machine] = watcher;
        instance.KeepRunning("watcher of latest values", watcher.WatchAsync);
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "put" or "delete" => instance => CallAsync(instance, step, Writer.WriteAsync),
        "get" => instance => CallAsync(instance, step, GetAllAsync),
        "snapshot" => instance => CallAsync(instance, step, (at, _) => Snapshots.WriteAsync(at)),
        _ => throw step.Unknown(),
    });

    public override Task AuditAsync(Instance instance) =>
        _audit.RecordAsync(instance, _watchers[instance.Machine]);

    public override IEnumerable<Finding> FindUnmet() => _audit.FindUnmet();

    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        (problem.Topic, problem.Code) switch
        {
            (Topic, NodeProblemCodes.LatestIncomplete) => Snapshots.CloseGapAsync(instance),
            (Topic, NodeProblemCodes.LatestWithdrawn) => Snapshots.WriteAsync(instance),
            _ => null,
        };

    private async Task GetAllAsync(Instance instance, Command step)
    {
        var watcher = _watchers[instance.Machine];
        await new ValueQueries(this, instance).CompareAsync();
        await Task.WhenAll(Writer.Keys.Select(watcher.CompareAsync));
    }

    /// <summary>Every node answers reads and accepts writes, even during a partition.</summary>
    private async Task CallAsync(
        Instance instance, Command step, Func<Instance, Command, Task> call)
    {
        var error = await Calls.TryAsync(() => call(instance, step));
        if (error is null || !instance.IsServing)
        {
            return;
        }

        instance.Note($"{step} failed: {error.Code}");
        var hasCause = error.Code == NodeProblemCodes.LatestIncomplete
            ? World.Accidents.Include(FaultKinds.Any)
            : World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt);
        if (!hasCause)
        {
            Fail($"refused.{error.Code}", $"{instance} refused '{step}': {error.Message}");
        }
    }
}
