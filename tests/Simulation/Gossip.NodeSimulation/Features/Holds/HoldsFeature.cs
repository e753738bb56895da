using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// A group and named subscriptions that are abandoned for longer than the general limits allow.
/// Those apply to all topics of a node, so seeds choose this feature only if it is asked for.
/// Messages are deleted for their age, unless it has "no-age", and for the quota in "bytes".
/// </summary>
internal sealed class HoldsFeature : Feature
{
    public const string Topic = "holds";
    public const string Group = "billing";

    private static readonly Situation Refused = new("holds: a full topic refused a publish");
    private static readonly Situation Echoed = new("holds: a handler published into a full topic");

    private readonly HoldWatch _watch;
    private readonly HashSet<string> _owed = [];
    private readonly HashSet<Instance> _ready = [];
    private readonly Dictionary<string, TimeSpan> _awayUntil = [];

    public HoldsFeature() => _watch = new(this);

    public override string Name => Topic;

    public TimeSpan Keep => Settings.Has("no-age") && Quota > 0 ? default : 20.Seconds();

    public long Quota => Settings.Has("bytes") ? Settings.Number("bytes") : 0;

    public HashSet<string> Handled { get; } = [];

    /// <summary>What the subscription in each store has at least tried to acknowledge.</summary>
    public HashSet<(StoreId Store, string Message)> Acknowledged { get; } = [];

    public override string PlanSettings(Dice dice) =>
        dice.Pick("", "bytes=3000", "bytes=3000 no-age");

    public override void Plan(Planner plan)
    {
        foreach (var at in plan.PickMoments(25, 45))
        {
            var message = $"n={plan.NextNumber()} {plan.Maybe(0.3, "echo")}";
            plan.Add(at, $"publish at={plan.PickMember()} {message}");
        }

        foreach (var at in plan.PickMoments(1, 3))
        {
            var consumer = plan.Dice.Pick("group", "group", plan.PickMember());
            plan.Add(at, $"abandon what={consumer} for={plan.Dice.Pick(15, 45, 70)}");
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) => options with
    {
        Topics = [.. options.Topics, TopicRef.Parse(Topic)],
        Retention = options.Retention with
        {
            Keep = Keep,

            // Seats always come with that feature, which expects all of its messages to stay.
            Topics = [new("one-store*") { Keep = TimeSpan.Zero, BytesMax = 0 }],
            TopicBytesMax = Quota,
            SweepInterval = RetentionFeature.SweepInterval,
            Grace = RetentionFeature.Grace,
        },
    };

    public override void OnStarted(Instance instance)
    {
        instance.KeepRunningReliably("worker", () => WorkAsync(instance));
        instance.KeepReading("named subscription", () => SubscribeAsync(instance));
        instance.KeepRunning("watch of holds", () => _watch.RunAsync(instance));
    }

    public override void Execute(Command step)
    {
        if (step.Verb == "abandon")
        {
            _awayUntil[step.Text("what")] = World.Now + step.Duration("for");
        }
        else
        {
            StartAt(step, step.Verb == "publish"
                ? instance => PublishAsync(instance, step)
                : throw step.Unknown());
        }
    }

    public override void OnHealed() => _awayUntil.Clear();

    public override IEnumerable<Finding> FindUnmet() =>
    [
        .. from message in _owed.Except(Handled)
           where !World.Accidents.Include(FaultKinds.DiskLoss)
           select Describe("lost", $"The group never got {message}."),
        .. _watch.FindUnmet(),
    ];

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        problem.Code is NodeProblemCodes.RetentionHeld or NodeProblemCodes.TopicFull
        && WasAbandoned;

    public override bool ExpectsWarning(string name, string text) =>
        text.StartsWith($"Topic '{Topic}' exceeds its quota", StringComparison.Ordinal)
        || (text.Contains($"messages of '{Topic}'.", StringComparison.Ordinal) && WasAbandoned);

    private bool WasAbandoned =>
        World.Story.Steps.Any(step => step.Command.Verb == "abandon" && step.At <= World.Now);

    private bool IsAway(string consumer) => World.Now < _awayUntil.GetValueOrDefault(consumer);

    private async Task PublishAsync(Instance instance, Command step)
    {
        // Only a group that a node knows can hold that node's messages.
        if (!_ready.Contains(instance))
        {
            return;
        }

        var message = $"holds-{step.Number("n")}{(step.Has("echo") ? "-echo" : "")}";
        var error = await Calls.TryAsync(() => instance.Node.PublishAsync(Topic, message));
        instance.Note($"published {message}: {error.Result()}");
        World.Ledger.Count(Refused, error?.Code == GossipErrorCodes.TopicFull);
        if (error is null)
        {
            _owed.Add(message);
        }
        else if (error.Code == GossipErrorCodes.TopicFull
            && (Quota == 0 || (!WasAbandoned && World.Accidents.All is [])))
        {
            Fail("refused-without-cause", $"{instance}: {error.Message}");
        }
    }

    private async Task WorkAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            await WaitWhileAsync(instance, () => IsAway("group") && _ready.Contains(instance));
            await using var worker = await instance.Node.Groups.JoinAsync<string>(
                Topic, Group, (message, _) => HandleAsync(instance, message.Value), new(),
                instance.Stopping);

            // The group is created when its first worker begins, a few seconds after it has joined.
            while ((await instance.Node.Groups.FindAsync(Topic, Group, instance.Stopping))?.Workers
                .Any(other => other.Buckets > 0) != true)
            {
                await instance.DelayAsync(1.Seconds());
            }

            _ready.Add(instance);
            await WaitWhileAsync(instance, () => !IsAway("group"));
        }
    }

    private async Task HandleAsync(Instance instance, string message)
    {
        if (message.EndsWith("-echo", StringComparison.Ordinal))
        {
            var isFull = instance.Node.Status().Problems
                .Any(problem => problem.Code == NodeProblemCodes.TopicFull);
            var output = $"{message}ed";
            if (await Calls.TryAsync(() => instance.Node.PublishAsync(Topic, output)) is { } error)
            {
                if (error.Code == GossipErrorCodes.TopicFull)
                {
                    Fail("output-refused", $"{instance}: {error.Message}");
                }

                throw error;
            }

            World.Ledger.Count(Echoed, isFull);
            _owed.Add(output);
        }

        instance.Note($"handled {message}");
        Handled.Add(message);
    }

    private async Task SubscribeAsync(Instance instance)
    {
        await foreach (var message in instance.Node.SubscribeAsync<string>(
            Topic, new() { Name = "ledger", StuckAfter = TimeSpan.FromHours(1) },
            instance.Stopping))
        {
            await WaitWhileAsync(instance, () => IsAway(instance.Machine.Name));
            Acknowledged.Add((instance.Store, message.Value));
            await message.AcknowledgeAsync(instance.Stopping);
        }
    }

    private static async Task WaitWhileAsync(Instance instance, Func<bool> condition)
    {
        while (condition())
        {
            await Task.Delay(1.Seconds(), instance.Process.Clock, instance.Stopping);
        }
    }
}
