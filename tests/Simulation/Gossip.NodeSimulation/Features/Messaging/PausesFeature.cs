namespace Gossip.NodeSimulation;

/// <summary>
/// A consumer group that operators pause and resume, as a whole or, with "alone", on one node.
/// Seeds choose this feature only if it is asked for.
/// </summary>
internal sealed class PausesFeature : TopicFeature
{
    private const string Group = "pausing";

    /// <summary>After other faults, an earlier resume can arrive late or win.</summary>
    private const FaultKinds KeepingOrder = FaultKinds.Stop | FaultKinds.Kill;

    private readonly HashSet<SentMessage> _handled = [];
    private readonly List<Instance> _running = [];

    /// <summary>The instances that a pause has reported as stopped, since the last resume.
    /// </summary>
    private readonly HashSet<Instance> _stopped = [];

    private int _resumesBegun;
    private int _resumesEnded;

    public override string Name => "pauses";

    public override void Plan(Planner plan)
    {
        base.Plan(plan);
        foreach (var at in plan.PickMoments(2, 6))
        {
            var (node, alone) = (plan.PickMember(), plan.Maybe(0.4, "alone"));
            plan.Add(at, $"pause at={node} {alone}");
            plan.Add(
                at + plan.Dice.Seconds(1, 60),
                $"resume at={(alone.Length > 0 ? node : plan.PickMember())} {alone}");
        }
    }

    public override void OnStarted(Instance instance)
    {
        base.OnStarted(instance);
        instance.KeepRunningReliably("worker that pauses", () =>
            instance.Node.Groups.JoinAsync<string>(
                Topic, Group, (delivery, _) => HandleAsync(instance, Identify(delivery)), null,
                instance.Stopping));
    }

    public override void Execute(Command step)
    {
        switch (step.Verb)
        {
            case "pause":
                StartAt(step, at => Calls.TryAsync(() => PauseAsync(at, step.Has("alone"))));
                break;
            case "resume":
                StartAt(step, at => ResumeAsync(at, step.Has("alone")));
                break;
            default:
                base.Execute(step);
                break;
        }
    }

    public override async Task AuditAsync(Instance instance)
    {
        await base.AuditAsync(instance);
        if (instance.Node.Groups.Find(Topic, Group) is { Notices.Count: > 0 } group)
        {
            await ResumeAsync(instance, isAlone: !group.IsPaused);
        }
    }

    public override IEnumerable<Finding> FindUnmet() => base.FindUnmet().Concat(
        Owed.Except(_handled).Select(message => Describe("skipped", $"{message} has not run.")));

    protected override string PlanHandling(Planner plan) => plan.Maybe(0.3, "work=3");

    private static string? WorkerOf(Instance instance, bool isAlone) =>
        isAlone ? $"{instance.Node.Did}" : null;

    private async Task PauseAsync(Instance instance, bool isAlone)
    {
        var (groups, resumes) = (instance.Node.Groups, _resumesEnded);
        var isDone = await groups.PauseAsync(Topic, Group, WorkerOf(instance, isAlone));
        instance.Note($"paused: {isDone}");
        if (!isDone || _resumesBegun != resumes || World.Accidents.Include(~KeepingOrder))
        {
            return;
        }

        // After a stop, a worker can run that this node does not know yet.
        var stopped = isAlone || World.Accidents.Include(KeepingOrder)
            ? [instance]
            : Machines.Select(machine => machine.Serving).OfType<Instance>().Where(
                other => groups.Find(Topic, Group)!.Workers
                    .Any(worker => worker.Node == $"{other.Node.Did}")).ToList();
        _stopped.UnionWith(stopped);
        if (stopped.Find(_running.Contains) is { } busy)
        {
            Fail("still-running", $"The pause has returned while {busy} runs a handler.");
        }
    }

    private async Task ResumeAsync(Instance instance, bool isAlone)
    {
        _resumesBegun++;
        _stopped.Clear();
        var error = await Calls.TryAsync(
            () => instance.Node.Groups.ResumeAsync(Topic, Group, WorkerOf(instance, isAlone)));
        instance.Note($"resumed: {error.Result()}");
        _resumesEnded++;
    }

    private async Task HandleAsync(Instance instance, SentMessage message)
    {
        if (_stopped.Contains(instance) && !World.Accidents.Include(~KeepingOrder))
        {
            Fail("ran-while-paused", $"{instance} handles {message}.");
        }

        if (_handled.Contains(message) && !message.WasRetried && World.Accidents.All is [])
        {
            Fail("group-repeated", $"{instance} handles {message} a second time.");
        }

        _running.Add(instance);
        await instance.DelayAsync(message.Step.Duration("work"));
        _running.Remove(instance);
        instance.Note($"handled {message}");
        _handled.Add(message);
    }
}
