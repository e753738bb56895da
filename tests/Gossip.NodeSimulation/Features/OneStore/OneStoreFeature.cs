using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets the seats of each database share one set of tables, and checks what that promises. It has
/// no effect without seats. Seeds use it only if they are asked to.
/// </summary>
internal sealed class OneStoreFeature : DeploymentFeature
{
    public const string FeatureName = "one-store";

    private readonly List<ReplicaWatch> _watches = [];

    public override string Name => FeatureName;

    private SharedTopic Topic => field ??= new(this);

    private PurgedTopic Purged => field ??= new(this);

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        var erases = dice.Chance(0.5);
        foreach (var (at, node) in plan.PickCalls(10, 20))
        {
            var number = plan.NextNumber();
            plan.Add(at, $"publish at={node} n={number}");
            var soon = at + dice.Seconds(0, dice.Pick(0.01, 1));
            var other = dice.Pick(node, plan.PickMember());
            if (erases && dice.Chance(0.4))
            {
                plan.Add(soon + dice.Pick(0.01, 10), $"erase at={other} n={number}");
            }

            if (dice.Chance(0.6))
            {
                plan.Add(soon, $"publish at={plan.PickMember()} n={plan.NextNumber()}");
            }
        }

        foreach (var (at, node) in dice.Chance(0.5) ? plan.PickCalls(6, 10) : [])
        {
            plan.Add(at, $"queue at={node} n={plan.NextNumber()} work={dice.Pick(0, 0.5, 3)}");
            if (dice.Chance(0.5))
            {
                var purge = $"purge at={plan.PickMember()} {plan.Maybe(0.3, "force")}";
                plan.Add(at + dice.Seconds(0, dice.Pick(0.5, 5)), purge);
            }
        }
    }

    public override bool RunsOn(Machine machine) => World.Story.HasOneStore && !machine.IsStranger;

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        machine.IsNeighbor
            ? options
            : options with
            {
                Topics =
                    [.. options.Topics, TopicRef.Parse(Name), TopicRef.Parse(PurgedTopic.Name)],
            };

    public override void OnStarted(Instance instance)
    {
        if (instance.Machine.Database?.OneStore is { } tables)
        {
            _watches.Add(new(this, instance, tables));
            instance.Start(_watches[^1].RunAsync);
        }

        if (instance.Machine.Database == World.Database)
        {
            Topic.StartReader(instance);
            Purged.StartReader(instance);
        }
    }

    public override void Execute(Command step)
    {
        if (World.Story.HasOneStore)
        {
            var marker = Markers.Of(Name, step.Number("n"));
            StartAt(step, step.Verb switch
            {
                "publish" => instance => Topic.PublishAsync(instance, marker),
                "erase" => instance => Topic.EraseAsync(instance, marker),
                "queue" => instance => Purged.PublishAsync(instance, marker, step),
                "purge" => instance => Purged.PurgeAsync(instance, step.Has("force")),
                _ => throw step.Unknown(),
            });
        }
    }

    public override bool ExpectsWarning(string name, string text) =>
        text.StartsWith($"A reader of topic '{PurgedTopic.Name}' missed", StringComparison.Ordinal);

    public override Task AuditAsync(Instance instance) => Topic.AuditAsync(instance);

    public override IEnumerable<Finding> FindUnmet()
    {
        var databases = World.AllMachines.Select(machine => machine.Database?.OneStore).Distinct();
        foreach (var tables in databases.OfType<SimulatedOneStore>())
        {
            TableChecks.Run(this, tables);
        }

        return [.. Topic.FindUnmet(), .. _watches.SelectMany(watch => watch.FindUnmet())];
    }
}
