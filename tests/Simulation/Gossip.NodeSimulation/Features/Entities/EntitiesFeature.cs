using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>
/// Replicated entities that take commands on all members. With the setting "evict", they leave the
/// memory soon. With "checkpoints", their topic is owned and deletes its events.
/// </summary>
internal sealed class EntitiesFeature : Feature
{
    /// <summary>The others have no watcher, so that commands must load them.</summary>
    public const string Watched = "x";

    /// <summary>Its commands can wait for a peer, which holds up the others, or delete it.
    /// </summary>
    public const string Rare = "z";

    public const string Flooded = "ticks";

    private static readonly string[] Common = [Watched, "y"];

    private readonly Dictionary<(Machine Machine, string Id), Notebook.Page> _audited = [];
    private readonly Dictionary<(Machine Machine, string Id), Notebook.Page> _watched = [];
    private readonly EntityCaller _caller;

    public EntitiesFeature() => (Events, Effects, _caller) = (new(this), new(this), new(this));

    public override string Name => "entities";

    public EntityEvents Events { get; }

    public EntityEffects Effects { get; }

    public bool CountsOnce => Settings.Has("count-once");

    /// <summary>Null if the topic is public.</summary>
    public CheckpointedTopic? Owned { get; private set; }

    public bool MayBeDeleted { get; private set; }

    public override string PlanSettings(Dice dice) =>
        $"{dice.Pick("count-once", "", "", "count-once", "")} {dice.Pick("", "evict")} "
        + dice.Pick("checkpoints", "");

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        foreach (var (at, node) in plan.PickCalls(10, 20))
        {
            PlanAppend(plan, at, node);
        }

        foreach (var at in plan.PickMoments(2, 4))
        {
            var entity = dice.Pick(Common);
            foreach (var node in plan.Members.Concat(plan.Members))
            {
                var append = $"append at={node} entity={entity} n={plan.NextNumber()}";
                plan.Add(at + dice.Pick(0, 0, 0.001), append);
            }
        }

        foreach (var at in plan.PickMoments(2, 4))
        {
            var kind = dice.Pick("", "acks", at > plan.Duration / 2 ? "closes" : "acks");
            var append = $"append at={plan.PickMember()} entity={Rare} n={plan.NextNumber()}";
            plan.Add(at, $"{append} {kind}");
        }

        foreach (var (at, node) in dice.PickSeveral(plan.PickCalls(1, 1), 2))
        {
            plan.Add(at, $"flood at={node}");
            plan.Add(at + dice.Pick(0, 3), $"flood at={plan.PickMember()}");
        }

        if (plan.Settings.Has("checkpoints"))
        {
            plan.Add(dice.Seconds(6, 10), $"pad at={plan.PickMember()}");
        }

        foreach (var at in plan.PickMoments(4, 10))
        {
            plan.Add(at, $"read at={plan.PickMember()} entity={dice.Pick([.. Common, Flooded])}");
        }
    }

    /// <summary>After a lost disk, checkpoints can need an operator who gives up events.</summary>
    public override void Prepare() => Owned =
        Settings.Has("checkpoints") && !World.Story.HasSeats && !World.Story.LosesDisks()
            ? new(this)
            : null;

    public override GossipOptions Configure(Machine machine, GossipOptions options)
    {
        options = options with
        {
            Entities = options.Entities with { CountCommandsOnce = CountsOnce },
            Retention = options.Retention with { EntitySettle = 6.Seconds() },
        };
        return !Settings.Has("evict") ? options : options with
        {
            Sizes = options.Sizes with { EntitiesLiveMax = 2 },
            Times = options.Times with { EntityIdle = 5.Seconds() },
        };
    }

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        if (Owned is null)
        {
            services.AddSingleton(this).AddSingleton(instance);
        }
    }

    public override void AddToNode(Instance instance, GossipBuilder gossip)
    {
        if (Owned is null)
        {
            gossip.WithReplicatedEntity<Notebook>(Name);
        }
    }

    public override void OnStarted(Instance instance) =>
        instance.KeepRunning("entity watcher", () => WatchAsync(instance));

    public override void Execute(Command step)
    {
        MayBeDeleted |= step.Has("closes");
        StartAt(step, instance => FindNotebooks(instance) is null
            ? Task.CompletedTask
            : _caller.CallAsync(instance, step));
    }

    /// <summary>Only a watcher gets the state of a deleted entity.</summary>
    public override async Task AuditAsync(Instance instance)
    {
        while (FindNotebooks(instance) is null)
        {
            await instance.DelayAsync(1.Seconds());
        }

        await (Owned?.AuditAsync(instance) ?? Task.CompletedTask);
        foreach (var id in Common.Append(Rare).Append(Flooded))
        {
            var known = Events.ListKnown(instance, id);
            var pages = FindNotebooks(instance)!.WatchAsync<Notebook.Page>(id, instance.Stopping);
            _audited[(instance.Machine, id)] = await pages.FirstAsync();
            Events.Check(instance, id, _audited[(instance.Machine, id)], known);
        }
    }

    public override IEnumerable<Finding> FindUnmet() =>
    [
        .. _audited.SelectMany(at => Events.FindLost(at.Key.Machine, at.Key.Id, at.Value)),
        .. _audited.SelectMany(at => Events.FindRepeated(at.Key.Machine, at.Value)),
        .. _audited.Where(at => at.Key.Id == Flooded)
            .SelectMany(at => _caller.FindMiscounted(at.Key.Machine, at.Value.Ticks)),
        .. Effects.FindMissing(),
        .. Owned?.FindUnmet() ?? [],
        .. FindDiverged(),
        .. FindStaleWatchers(),
    ];

    public override bool ExpectsWarning(string name, string text) =>
        text.Contains(EntityEffects.Failure, StringComparison.Ordinal);

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        ExpectsWarning(problem.Code, $"{problem.Message} {problem.Error}");

    /// <summary>Returns null while the node waits for its invitation.</summary>
    public IReplicatedEntities<Notebook>? FindNotebooks(Instance instance) => Owned is null
        ? instance.Services.GetRequiredService<IReplicatedEntities<Notebook>>()
        : Owned.Find(instance);

    private static void PlanAppend(Planner plan, double at, string node)
    {
        var dice = plan.Dice;
        var command = $"entity={dice.Pick(Common)} n={plan.NextNumber()}";
        if (dice.Chance(0.6))
        {
            var flaw = dice.Pick("invalid", "effect-fails=0.1", "effect-fails=25");
            plan.Add(at, $"append at={node} {command} {plan.Maybe(0.2, flaw)}");
            return;
        }

        plan.Add(at, $"append at={node} {command} id");
        foreach (var verb in dice.PickSeveral(["append", "append", "conflict"], 2))
        {
            var retryAt = at + dice.Seconds(0, dice.Pick(0.005, 2, 20, 40));
            plan.Add(retryAt, $"{verb} at={plan.PickMember()} {command} id");
        }
    }

    private IEnumerable<Finding> FindDiverged() =>
        from one in _audited
        let first = _audited.First(other => other.Key.Id == one.Key.Id)
        where !one.Value.Matches(first.Value)
        select Describe("diverged", $"{one.Key} is {one.Value}, {first.Key} is {first.Value}.");

    private IEnumerable<Finding> FindStaleWatchers() =>
        from read in _audited
        join watched in _watched on read.Key equals watched.Key
        where !watched.Value.Matches(read.Value)
        select Describe("watcher-stale", $"{read.Key} is {read.Value}, not {watched.Value}.");

    private async Task WatchAsync(Instance instance)
    {
        if (FindNotebooks(instance) is null)
        {
            await Owned!.AttachAsync(instance);
        }

        var known = Events.ListKnown(instance, Watched);
        await foreach (var page in
            FindNotebooks(instance)!.WatchAsync<Notebook.Page>(Watched, instance.Stopping))
        {
            instance.Note($"entity {Watched} is {page}");
            known.IntersectWith(Events.ListKnown(instance, Watched));
            Events.Check(instance, Watched, page, known);
            known.UnionWith(page.ListMarkers());
            _watched[(instance.Machine, Watched)] = page;
        }
    }
}
