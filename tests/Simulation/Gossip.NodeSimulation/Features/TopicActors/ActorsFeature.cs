using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>A topic actor on every member, with its snapshots and events in actors.db.</summary>
internal sealed class ActorsFeature : Feature
{
    public const string Topic = "actors";
    public const string OutputTopic = "actors-output";
    public const string DeadTopic = "actors-dead";
    public const string ActorName = "list";

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StoreId, ActorHistory> _histories = [];
    private readonly Dictionary<Machine, List<Finding>> _unmet = [];
    private readonly List<(Instance Instance, string Marker)> _waits = [];

    public override string Name => "actors";

    public Dictionary<string, ActorInput> Inputs { get; } = [];

    /// <summary>The age at which messages may be deleted; null if they stay.</summary>
    public TimeSpan? Keep => Settings.Has("keep") ? Settings.Duration("keep") : null;

    /// <summary>Null for the default. Retention would not wait for the others.</summary>
    public string? Policy => Keep is null ? Settings.Find("on-failure") : null;

    /// <summary>
    /// A wrong clock can part two copies by more than the window of ids, and retention can delete
    /// the first before the second arrives.
    /// </summary>
    public bool MayMissCopies => Keep is not null || World.Accidents.Include(FaultKinds.Clock);

    public bool StaysParked => Policy == "park";

    public bool HasDeadLetters => Policy == "dead-letter";

    public bool GivesUp => HasDeadLetters || Policy == "skip";

    public override string PlanSettings(Dice dice)
    {
        var snapshots = dice.Pick("", "snapshot-every=4", "snapshot-every=4", "");
        var policy = $"on-failure={dice.Pick("park", "skip", "dead-letter")}";
        return $"{snapshots} {dice.Pick("", "keep=20", "keep=20", "", policy, policy)}";
    }

    public override void Plan(Planner plan)
    {
        var (dice, failuresMax) = (plan.Dice, plan.Settings.Has("on-failure") ? 7 : 3);
        foreach (var (at, node) in plan.PickCalls(10, 20))
        {
            var work = plan.Maybe(0.2, $"work={dice.Pick(0.05, 2)}");
            var fails = plan.Maybe(0.12, $"fails={dice.Pick(1, 3, failuresMax)}");
            var relapses = plan.Maybe(0.03, $"fails-replay={failuresMax}");
            var wait = plan.Maybe(0.3, $"wait={plan.PickMember()}");
            var (number, kind) = (plan.NextNumber(), dice.Pick("batch", "id", "id", "", ""));
            plan.Add(at, $"publish at={node} n={number} {kind} {work} {fails} {relapses} {wait}");
            if (kind == "id")
            {
                var retryAt = at + dice.Pick(0.0001, 0.0001, 2);
                plan.Add(retryAt, $"retry at={plan.PickMember()} n={number}");
            }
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

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        services.AddSingleton(instance);
        services.AddSingleton(_ => HistoryOf(instance));
    }

    public override void AddToNode(Instance instance, GossipBuilder gossip)
    {
        gossip.AddMessage<ListActor.Persist>("actor-event");
        gossip.WithTopicActor<ListActor>(Topic, ActorName, new()
        {
            MaxRetryDelay = 2.Seconds(),
            OnFailure = Policy switch
            {
                "park" => FailurePolicy.StayParked,
                "skip" => FailurePolicy.Skip(ActorFailures.RetryFor),
                "dead-letter" => FailurePolicy.DeadLetter(DeadTopic, ActorFailures.RetryFor),
                _ => FailurePolicy.Retry,
            },
        });
    }

    public override void OnStarted(Instance instance) =>
        instance.Start(() => WatchParkingAsync(instance));

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => PublishAsync(instance, step),
        "retry" => instance => RetryAsync(instance, MarkerOf(step)),
        "query" => instance => TryAskAsync(instance, new ListActor.Query()),
        "persist" => instance => TryAskAsync(instance, new ListActor.Persist(MarkerOf(step))),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) =>
        _unmet[instance.Machine] = await TryAskAsync(instance, new ListActor.Query())
            ? await new ActorAudit(this, instance, HistoryOf(instance)).FindUnmetAsync()
            : [Describe("no-answer", $"The actor at {instance} does not answer.")];

    public override IEnumerable<Finding> FindUnmet() =>
        _unmet.Values.SelectMany(unmet => unmet).Concat(
            from wait in _waits
            where wait.Instance.IsServing && HistoryOf(wait.Instance).HasHandled(wait.Marker)
            where Keep is null && !World.Accidents.Include(FaultKinds.Fork)
            select Describe("wait-hangs", $"{wait.Instance} still waits for {wait.Marker}."));

    public override Task? StartRemedy(Instance instance, NodeProblem problem)
    {
        if (!IsParking(problem) || Keep is null)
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

    private static PublishOptions OptionsFor(ActorInput input) =>
        new() { MessageId = input.IsRetried ? $"input-{input.Step.Text("n")}" : null };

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
        _histories[instance.Store].Enter(instance, _histories.Values);
        return _histories[instance.Store];
    }

    private string MarkerOf(Command step) => Markers.Of(Name, step.Number("n"));

    /// <summary>In a batch, the message of the step lies between two that never fail.</summary>
    private async Task PublishAsync(Instance instance, Command step)
    {
        var main = new ActorInput(MarkerOf(step), step, World.Now, step.Number("fails"));
        ActorInput[] inputs = step.Has("batch") ? [Plain("first"), main, Plain("last")] : [main];
        foreach (var input in inputs)
        {
            input.SharedOutput = $"all {Inputs.Count}";
            Inputs.Add(input.Marker, input);
        }

        var error = await Calls.TryAsync(async () =>
        {
            var markers = inputs.Select(input => input.Marker);
            var receipts = await instance.Node.PublishManyAsync(Topic, markers, OptionsFor(main));
            Array.ForEach(inputs, input => input.AcknowledgedAt = HistoryOf(instance));
            if (step.Find("wait") is { } name && World.Balance(name).Serving is { } waiter)
            {
                waiter.Start(() => WaitAsync(waiter, inputs[^1].Marker, receipts[^1]));
            }
        });
        instance.Note($"published {main.Marker}: {error.Result()}");

        ActorInput Plain(string part) => new(
            Markers.Of($"{Name}-{part}", step.Number("n")), new(part, ["batch"]), World.Now, 0);
    }

    private async Task RetryAsync(Instance instance, string marker)
    {
        if (Inputs.GetValueOrDefault(marker) is { IsRetried: true } input)
        {
            var error = await Calls.TryAsync(
                () => instance.Node.PublishAsync(Topic, marker, OptionsFor(input)));
            instance.Note($"retried {marker}: {error.Result()}");
        }
    }

    private async Task WaitAsync(Instance instance, string marker, PublishReceipt receipt)
    {
        _waits.Add((instance, marker));
        var error = await Calls.TryAsync(
            () => instance.Node.WaitForActorAsync(ActorName, receipt, instance.Stopping));
        _waits.Remove((instance, marker));
        if (error is null)
        {
            HistoryOf(instance).CheckWait(marker);
        }
    }

    private async Task WatchParkingAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            var status = instance.Node.Actors().FirstOrDefault(actor => actor.Name == ActorName);
            if (status?.State == TopicActorState.Parked)
            {
                HistoryOf(instance).CheckParked(status);
                if (StaysParked)
                {
                    await HistoryOf(instance).Failures.ResumeAsync(instance);
                }
            }

            await instance.DelayAsync(1.Seconds());
        }
    }
}
