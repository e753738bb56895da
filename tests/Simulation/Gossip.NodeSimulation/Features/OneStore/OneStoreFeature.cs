using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Publishes, erases and purges in the tables that the seats share, and checks what those promise.
/// All seeds with seats have it, and it has no effect without them.
/// </summary>
internal sealed class OneStoreFeature : DeploymentFeature
{
    public const string FeatureName = "one-store";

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
                var erasedAt = soon + dice.Pick(0.01, 10);
                plan.Add(erasedAt, $"erase at={other} n={number}");

                // If the last member has a disk, its message meets the erasure in the store.
                plan.Add(erasedAt, $"publish at={plan.Members[^1]} n={plan.NextNumber()}");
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

    public override bool RunsOn(Machine machine) => World.Story.HasSeats && base.RunsOn(machine);

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with
        {
            Topics = [.. options.Topics, TopicRef.Parse(Name), TopicRef.Parse(PurgedTopic.Name)],
        };

    public override void OnStarted(Instance instance)
    {
        if (instance.Machine.Database == World.Database)
        {
            Topic.StartReader(instance);
            Purged.StartReader(instance);
        }
    }

    public override void Execute(Command step)
    {
        if (World.Story.HasSeats)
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
        text.Contains($" of topic '{PurgedTopic.Name}' missed", StringComparison.Ordinal);

    public override Task AuditAsync(Instance instance) => Topic.AuditAsync(instance);

    public override IEnumerable<Finding> FindUnmet() => Topic.FindUnmet();
}
