using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>A topic actor on every member, with its snapshots and events in actors.db.</summary>
internal sealed class ActorsFeature : Feature
{
    public const string Topic = "actors";
    public const string OutputTopic = "actors-output";

    private const string ActorName = "list";

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StoreId, ActorHistory> _histories = [];
    private readonly Dictionary<Machine, List<Finding>> _unmet = [];

    public override string Name => "actors";

    public Dictionary<string, ActorInput> Inputs { get; } = [];

    /// <summary>The age at which messages may be deleted; null if they stay.</summary>
    public TimeSpan? Keep => Settings.Has("keep") ? Settings.Duration("keep") : null;

    public override string PlanSettings(Dice dice) =>
        $"{dice.Pick("", "keep=20")} {dice.Pick("", "", "snapshot-every=4")}";

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(12, 25))
        {
            var work = plan.Maybe(0.2, $"work={plan.Dice.Pick(0.05, 2)}");
            var fails = plan.Maybe(0.08, $"fails={plan.Dice.Pick(1, 1, 3)}");
            plan.Add(at, $"publish at={node} n={plan.NextNumber()} {work} {fails}");
        }

        foreach (var at in plan.PickMoments(6, 14))
        {
            var call = plan.Dice.Chance(0.3) ? $"persist n={plan.NextNumber()}" : "query";
            plan.Add(at, $"{call} at={plan.PickMember()}");
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) => options with
    {
        Topics = [.. options.Topics, TopicRef.Parse(OutputTopic)],
        Sizes = Settings.Has("snapshot-every")
            ? options.Sizes with { ActorSnapshotEvery = Settings.Number("snapshot-every") }
            : options.Sizes,
        Retention = Keep is null ? options.Retention : options.Retention with
        {
            Topics = [.. options.Retention.Topics, new(Topic) { Keep = Keep }],
            SweepInterval = TimeSpan.FromSeconds(5),
        },
    };

    public override void AddServices(
        Instance instance, GossipBuilder gossip, IServiceCollection services)
    {
        services.AddSingleton(instance);
        services.AddSingleton(_ => HistoryOf(instance));
        gossip.AddMessage<ListActor.Persist>("actor-event");
        gossip.WithTopicActor<ListActor>(Topic, ActorName);
    }

    public override void OnStarted(Instance instance) =>
        instance.Start(() => WatchParkingAsync(instance));

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => PublishAsync(instance, step),
        "query" => instance => TryAskAsync(instance, new ListActor.Query()),
        "persist" => instance => TryAskAsync(instance, new ListActor.Persist(MarkerOf(step))),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) =>
        _unmet[instance.Machine] = await TryAskAsync(instance, new ListActor.Query())
            ? await new ActorAudit(this, instance, HistoryOf(instance)).FindUnmetAsync()
            : [Describe("no-answer", $"The actor at {instance} does not answer.")];

    public override IEnumerable<Finding> FindUnmet() => _unmet.Values.SelectMany(unmet => unmet);

    public override Task? StartRemedy(Instance instance, NodeProblem problem)
    {
        if (!IsParking(problem))
        {
            return null;
        }

        HistoryOf(instance).RecordDiscard();
        return instance.Node.ResumeActorAsync(new(Topic), ActorName, skip: true);
    }

    public override bool ExpectsWarning(string name, string text) =>
        text.Contains(ListActor.Failure, StringComparison.Ordinal);

    /// <summary><see cref="ActorHistory.CheckParked"/> judges each parking.</summary>
    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        IsParking(problem);

    private static bool IsParking(NodeProblem problem) =>
        problem is { Code: NodeProblemCodes.ActorParked, Topic: Topic };

    private static async Task<bool> TryAskAsync(Instance instance, object request)
    {
        var actor = instance.Services.GetRequiredService<IRequiredActor<ListActor>>().ActorRef;
        try
        {
            await actor.Ask<IReadOnlyList<ListActor.Change>>(
                request, AskTimeout, instance.Stopping);
            return true;
        }
        catch (Exception e) when (e is GossipException or AskTimeoutException)
        {
            // An actor that fails loses the messages in its mailbox.
            instance.Note($"actor did not answer: {(e as GossipException)?.Code ?? "timeout"}");
            return false;
        }
    }

    /// <summary>An instance knows its seat only when its node has started.</summary>
    private ActorHistory HistoryOf(Instance instance)
    {
        _histories.TryAdd(instance.Store, new(this, instance.Store));
        _histories[instance.Store].Machines.Add(instance.Machine);
        return _histories[instance.Store];
    }

    private string MarkerOf(Command step) => Markers.Of(Name, step.Number("n"));

    private async Task PublishAsync(Instance instance, Command step)
    {
        var input = new ActorInput(MarkerOf(step), step, World.Now);
        Inputs.Add(input.Marker, input);
        var error = await Calls.TryAsync(() => instance.Node.PublishAsync(Topic, input.Marker));
        instance.Note($"published {input.Marker}: {error.Result()}");
        input.AcknowledgedAt = error is null ? HistoryOf(instance) : null;
    }

    private async Task WatchParkingAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            var status = instance.Node.Actors().FirstOrDefault(actor => actor.Name == ActorName);
            if (status?.State == TopicActorState.Parked)
            {
                HistoryOf(instance).CheckParked(status);
            }

            await instance.DelayAsync(1.Seconds());
        }
    }
}
