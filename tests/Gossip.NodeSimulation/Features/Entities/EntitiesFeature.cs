using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>Two replicated entities in a public topic, which take commands on all members.
/// </summary>
internal sealed class EntitiesFeature : Feature
{
    private static readonly string[] Ids = ["x", "y"];

    private static readonly Situation Behind =
        new("entities: a read waited in vain for a write on another node");

    private readonly Dictionary<string, Write> _lastWrites = [];
    private readonly Dictionary<(Machine Machine, string Id), Notebook.Page> _audited = [];
    private readonly Dictionary<(Machine Machine, string Id), Notebook.Page> _watched = [];

    public EntitiesFeature() => Events = new(this);

    public override string Name => "entities";

    public EntityEvents Events { get; }

    public bool CountsOnce => Settings.Has("count-once");

    public override string PlanSettings(Dice dice) => dice.Pick("", "count-once");

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        foreach (var (at, node) in plan.PickCalls(12, 30))
        {
            var hasId = dice.Chance(0.4);
            var command = $"entity={dice.Pick(Ids)} n={plan.NextNumber()} {(hasId ? "id" : "")}";
            plan.Add(at, $"append at={node} {command}");
            if (hasId)
            {
                var retryAt = at + dice.Seconds(0, dice.Pick(0.005, 2, 20));
                plan.Add(retryAt, $"append at={plan.PickMember()} {command}");
            }
        }

        foreach (var at in plan.PickMoments(4, 10))
        {
            plan.Add(at, $"read at={plan.PickMember()} entity={dice.Pick(Ids)}");
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Entities = options.Entities with { CountCommandsOnce = CountsOnce } };

    public override void AddServices(
        Instance instance, GossipBuilder gossip, IServiceCollection services)
    {
        services.AddSingleton(this);
        gossip.WithReplicatedEntity<Notebook>(Name);
    }

    /// <summary>The other entity has no watcher, so that commands must load it.</summary>
    public override void OnStarted(Instance instance) =>
        instance.KeepRunning("entity watcher", () => WatchAsync(instance, Ids[0]));

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "append" => instance => CallAsync(instance, step, AppendAsync),
        "read" => instance => CallAsync(instance, step, ReadLastWriteAsync),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance)
    {
        foreach (var id in Ids)
        {
            _audited[(instance.Machine, id)] = await ReadAsync(instance, id, after: null);
        }
    }

    public override IEnumerable<Finding> FindUnmet() =>
    [
        .. _audited.SelectMany(at => Events.FindLost(at.Key.Machine, at.Key.Id, at.Value)),
        .. _audited.SelectMany(at => Events.FindRepeated(at.Key.Machine, at.Value)),
        .. Events.FindMissingEffects(),
        .. FindDiverged(),
        .. FindStaleWatchers(),
    ];

    private static IReplicatedEntities<Notebook> NotebooksOf(Instance instance) =>
        instance.Services.GetRequiredService<IReplicatedEntities<Notebook>>();

    private IEnumerable<Finding> FindDiverged() =>
        from one in _audited
        let first = _audited.First(other => other.Key.Id == one.Key.Id)
        where !one.Value.Lines.SequenceEqual(first.Value.Lines)
        select Describe("diverged", $"{one.Key} is {one.Value}, {first.Key} is {first.Value}.");

    private IEnumerable<Finding> FindStaleWatchers() =>
        from read in _audited
        join watched in _watched on read.Key equals watched.Key
        where !watched.Value.Lines.SequenceEqual(read.Value.Lines)
        select Describe("watcher-stale", $"{read.Key} is {read.Value}, not {watched.Value}.");

    /// <summary>A node takes commands also when it is alone.</summary>
    private async Task CallAsync(
        Instance instance, Command step, Func<Instance, Command, Task> call)
    {
        var error = await Calls.TryAsync(() => call(instance, step));
        instance.Note($"{step}: {error.Result()}");
        var isBehind = step.Verb == "read" && error?.Code == GossipErrorCodes.EntityBehind;
        World.Ledger.Count(Behind, isBehind);
        var hasCause = isBehind
            ? World.Accidents.Include(FaultKinds.Any)
            : World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt);
        if (error is not null && !hasCause && instance.IsServing)
        {
            Fail($"refused.{error.Code}", $"{instance} refused '{step}': {error.Message}");
        }
    }

    private async Task AppendAsync(Instance instance, Command step)
    {
        var (id, marker) = (step.Text("entity"), Markers.Of(Name, step.Number("n")));
        var command = new EntityCommand(id, new Notebook.Request(marker))
        {
            CommandId = step.Has("id") ? $"id-{step.Text("n")}" : null,
            WithPosition = true,
        };
        Events.RecordAttempt(instance, id, marker);
        var reply = await NotebooksOf(instance).AskAsync<EntityReply>(command, instance.Stopping);
        Events.RecordReply(instance, marker, (Notebook.Page)reply.Value);
        _lastWrites[id] = new(marker, reply.Position);
    }

    private async Task ReadLastWriteAsync(Instance instance, Command step)
    {
        var write = _lastWrites.GetValueOrDefault(step.Text("entity"));
        var page = await ReadAsync(instance, step.Text("entity"), write?.Position);

        // A fork can withdraw the event, or put another one at its position.
        if (write is not null && !page.ListMarkers().Contains(write.Marker)
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            Fail("stale-read", $"{instance} answered {page} after {write.Marker}.");
        }
    }

    private async Task<Notebook.Page> ReadAsync(Instance instance, string id, EventId? after)
    {
        var command = new EntityCommand(id, new Notebook.Request()) { After = after };
        var page = await NotebooksOf(instance).AskAsync<Notebook.Page>(command, instance.Stopping);
        Events.CheckOrder(instance, page);
        return page;
    }

    private async Task WatchAsync(Instance instance, string id)
    {
        var pages = NotebooksOf(instance).WatchAsync<Notebook.Page>(id, instance.Stopping);
        await foreach (var page in pages)
        {
            instance.Note($"entity {id} is {page}");
            Events.CheckOrder(instance, page);
            _watched[(instance.Machine, id)] = page;
        }
    }

    private sealed record Write(string Marker, EventId? Position);
}
