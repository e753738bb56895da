using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Hosting;

namespace Gossip.NodeSimulation;

/// <summary>
/// Two messages that recur every few seconds, and a group that handles them. All members declare
/// "tick". After the step "change", the instances that start have another expression for it, as in
/// a rolling deployment. Only the node of the step "declare" has "solo", and so misses occurrences.
/// </summary>
internal sealed class RecurringFeature : Feature
{
    private const string Topic = "recurring";
    private const int SoloPeriod = 3;

    private readonly OccurrenceChecks _tick;
    private readonly OccurrenceChecks _solo;
    private int _period = 10;
    private Command? _soloStep;

    public RecurringFeature() => (_tick, _solo) = (new(this, "tick"), new(this, "solo"));

    public override string Name => "recurring";

    public TimeSpan HealedAt { get; private set; }

    public override string PlanSettings(Dice dice) => dice.Pick("", "missed=0", "missed=3");

    public override void Plan(Planner plan)
    {
        var node = plan.Plot?.Node ?? plan.PickMember();
        plan.Add(plan.Dice.Seconds(1, 3), $"declare at={node} missed={plan.Dice.Pick(0, 1, 2, 2)}");
        if (plan.Dice.Chance(0.4))
        {
            plan.Add(plan.PickMoment(), "change period=15");
        }
    }

    public override void AddToNode(Instance instance, GossipBuilder gossip)
    {
        Declare(_tick, _period, Settings.Has("missed") ? Settings.Number("missed") : 1);
        if (_soloStep?.Text("at") == instance.Machine.Name)
        {
            Declare(_solo, SoloPeriod, _soloStep.Number("missed"));
        }

        void Declare(OccurrenceChecks message, int period, int maxMissed)
        {
            message.Declarations.Add(new(instance, period, maxMissed));
            gossip.WithRecurringMessage(
                message.Name, Every(period), Topic, at => Format(at, instance),
                CreateOptions(message, maxMissed));
        }
    }

    public override void OnStarted(Instance instance)
    {
        _tick.RecordAcceptance(instance);
        _solo.RecordAcceptance(instance);
        instance.KeepRunning("reader of recurring messages", () => FollowAsync(instance));
        instance.KeepRunning(
            "worker for recurring messages",
            () => instance.Node.Groups.JoinAsync<string>(Topic, "jobs", HandleAsync));

        Task HandleAsync(Message<string> message, CancellationToken stop)
        {
            instance.Note($"handled {message.MessageId}");
            ChecksOf(message).CheckHandling(OccurrenceOf(message));
            return Task.CompletedTask;
        }
    }

    public override void Execute(Command step)
    {
        if (step.Verb != "declare")
        {
            _period = step.Verb == "change" ? step.Number("period") : throw step.Unknown();
            return;
        }

        _soloStep = step;
        var instance = World.GetMachine(step.Text("at")).Serving;
        instance?.Start(async () => instance.CheckCause(
            "declaration", await Calls.TryAsync(() => DeclareAsync(instance, step))));
    }

    public override void OnHealed() => HealedAt = World.Now;

    public override IEnumerable<Finding> FindUnmet() => _tick.FindUnmet().Concat(_solo.FindUnmet());

    /// <summary>The remedy for a record from the future ends with the id of that record.</summary>
    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        problem.Code == NodeProblemCodes.RecurringOverdue
        && problem.Remedy.Split(' ') is [.., "cancel", Topic, var id]
            ? instance.Node.CancelDelayedAsync(Topic, id)
            : null;

    private static string Every(int period) => $"*/{period} * * * * *";

    /// <summary>The copies of an occurrence differ, and must still count as one.</summary>
    private static string Format(DateTimeOffset at, Instance instance) => $"{at:O} {instance}";

    private static RecurringMessageOptions CreateOptions(OccurrenceChecks message, int missed) =>
        new()
        {
            MaxMissed = missed,
            Subject = message.Name,
            Headers = new Dictionary<string, string> { [DeferredLabels.Header] = message.Name },
        };

    /// <summary>Returns the time of the story that a message names.</summary>
    private static TimeSpan OccurrenceOf(Message<string> message) =>
        DateTimeOffset.Parse(message.Value.Split(' ')[0], CultureInfo.InvariantCulture)
        - EventLoop.Origin;

    private OccurrenceChecks ChecksOf(Message<string> message) =>
        message.Subject == _solo.Name ? _solo : _tick;

    private async Task DeclareAsync(Instance instance, Command step)
    {
        var missed = step.Number("missed");
        _solo.Declarations.Add(new(instance, SoloPeriod, missed));
        await instance.Node.DeclareRecurringMessageAsync(
            _solo.Name, Every(SoloPeriod), Topic, at => Format(at, instance),
            CreateOptions(_solo, missed));
        _solo.RecordAcceptance(instance);
    }

    private async Task FollowAsync(Instance instance)
    {
        HashSet<string?> seen = [];
        await foreach (var message in
            instance.Node.SubscribeAsync<string>(Topic, new(), instance.Stopping))
        {
            ChecksOf(message).CheckPublication(instance, OccurrenceOf(message), message);

            // A fork withdraws the first copy, and a wrong clock or a new disk forgets a member.
            if (!seen.Add(message.MessageId)
                && !World.Accidents.Include(FaultKinds.DiskLoss | FaultKinds.Clock))
            {
                Fail("copy-delivered", $"{instance} has read {message.MessageId} twice.");
            }
        }
    }
}
