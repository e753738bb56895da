using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.NodeSimulation;

/// <summary>A topic that keeps all messages, with consumer groups.</summary>
internal sealed class MessagesFeature : TopicFeature
{
    /// <summary>The manual's "few seconds", with room for several instances that take turns.
    /// </summary>
    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(15);

    private static readonly Situation VacantSeatChecked =
        new("seats: an instance had the messages of a vacant seat");

    private readonly WorkerGroup _group;
    private readonly DefaultGroup _defaults;
    private readonly RivalGroups _rivals;
    private readonly Dictionary<Machine, Inbox> _stored = [];

    public MessagesFeature() => (_group, _defaults, _rivals) = (new(this), new(this), new(this));

    public override string Name => "messages";

    public override IReadOnlyList<PlotKind> Plots =>
    [
        PlotKind.Absences, PlotKind.Rollback, PlotKind.Failures, PlotKind.WrongClock, PlotKind.Fork,
    ];

    /// <summary>
    /// Readers are owed what all nodes store. A message that a node lacks is reported once, as
    /// lost, instead of once for each kind of reader.
    /// </summary>
    public override IEnumerable<SentMessage> Owed => StoredAnywhere.Where(
        message => _stored.Values.All(inbox => inbox.Contains(message)));

    private IEnumerable<SentMessage> StoredAnywhere => _stored.Values
        .SelectMany(inbox => inbox.Messages)
        .Distinct()
        .Where(message => !MayExpire(message));

    /// <summary>The manual wants dead letters to be managed on one node.</summary>
    public override void Plan(Planner plan)
    {
        base.Plan(plan);
        for (var at = plan.PickMoment(); at < plan.Duration; at += plan.Dice.Seconds(5, 60))
        {
            plan.Add(at + 10, $"retry-letters at={plan.Members[0]}");
        }

        foreach (var at in plan.PickMoments(1, 4))
        {
            plan.Add(at, $"select at={plan.PickMember()} choice={plan.Dice.Next(100)}");
        }

        // Handlers are running, or are about to give up, when a fault begins.
        foreach (var fault in plan.Dice.PickSeveral(plan.Faults, plan.Density))
        {
            for (var count = 0; count < 2 * plan.Density; count++)
            {
                var at = Math.Max(1, fault.At.TotalSeconds - plan.Dice.Seconds(3.5, 4.5));
                var handling = plan.Dice.Pick("work=5", "fails=99 work=0.5", "fails=99 work=0.5");
                plan.Add(at, $"publish at={plan.PickMember()} n={plan.NextNumber()} {handling}");
            }
        }

        RivalGroups.Plan(plan);
        DefaultGroup.Plan(plan);
    }

    public override void OnStarted(Instance instance)
    {
        base.OnStarted(instance);
        instance.Start(new CurrencyWatch(this, _group, instance).RunAsync);
        _group.Start(instance);
        _defaults.Start(instance);
        _rivals.Start(instance);
        if (World.Story.HasOnlySeats)
        {
            instance.Start(() => Calls.TryAsync(() => CheckReadinessInSeatAsync(instance)));
            instance.Start(() => WatchVacantSeatsAsync(instance));
        }
        else if (World.Accidents.Include(
            FaultKinds.Replacement, instance.Machine, instance.CreatedAt))
        {
            instance.Start(() => Calls.TryAsync(() => CheckReadinessAsync(instance)));
        }
    }

    public override void Execute(Command step)
    {
        switch (step.Verb)
        {
            case "retry-letters":
                StartAt(step, _group.RetryDeadLettersAsync);
                break;
            case "contest":
                _rivals.Contest(step);
                break;
            case "rename":
                _rivals.Rename(step);
                break;
            case "select":
                StartAt(step, instance => Calls.TryAsync(
                    () => new SelectionCheck(this, instance).RunAsync(step.Number("choice"))));
                break;
            default:
                base.Execute(step);
                break;
        }
    }

    public override async Task AuditAsync(Instance instance)
    {
        await base.AuditAsync(instance);
        _stored[instance.Machine] = await ReadAllAsync(instance);
        await _group.AuditAsync(instance);
    }

    public override IEnumerable<Finding> FindUnmet()
    {
        var acknowledged = base.Owed.ToHashSet();
        var lacking =
            from message in acknowledged.Union(StoredAnywhere)
            from node in _stored
            where !node.Value.Contains(message)
            select Describe(
                acknowledged.Contains(message) ? "lost" : "diverged",
                $"{node.Key} does not deliver {message}.");
        return lacking.Concat(base.FindUnmet()).Concat(_group.FindUnmet())
            .Concat(_defaults.FindUnmet()).Concat(_rivals.FindUnmet());
    }

    public override bool ExpectsWarning(string name, string text) =>
        name == "DeadLetterWritten" || text.Contains(WorkerGroup.Failure, StringComparison.Ordinal)
        || _defaults.IsExpected(name, text) || RivalGroups.IsExpected(text);

    public override bool ExpectsProblem(Instance instance, NodeProblem problem) =>
        _defaults.IsExpected(problem) || RivalGroups.IsExpected(problem);

    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        _rivals.StartRemedy(instance, problem);

    protected override string PlanHandling(Planner plan) => string.Join(
        ' ',
        plan.Maybe(0.5, $"partition={plan.Dice.Pick("x", "y")}"),
        plan.Maybe(0.3, $"work={plan.Dice.Pick(0.05, 2)}"),
        plan.Maybe(0.2, $"fails={plan.Dice.Pick("1", "1", "3", "4", "99", "2 permanent")}"));

    /// <summary>
    /// An instance has what the vacant seats had when it started. Later ones follow soon.
    /// </summary>
    private async Task WatchVacantSeatsAsync(Instance instance)
    {
        for (var time = World.Now - instance.CreatedAt; ; time = ReadingTime)
        {
            var owed = base.Owed.Where(message => message.Acknowledged!.Instance.Store
                is { IsCurrent: true } store && World.Seats.LooksVacant(store.Disk, time)).ToList();
            var since = World.Now - time - SeatList.Lease;
            Inbox? stored = null;
            if (owed.Count > 0 && !World.Accidents.Include(FaultKinds.Hindrance, since: since))
            {
                await Calls.TryAsync(async () => stored = await ReadAllAsync(instance));
            }

            World.Ledger.Count(VacantSeatChecked, stored is not null);
            if (instance.IsServing && owed.Find(m => stored?.Contains(m) == false) is { } lacking)
            {
                Fail("vacant-seat-unread", $"{instance} lacks {lacking}.");
            }

            await Task.Delay(5.Seconds(), instance.Process.Clock, instance.Stopping);
        }
    }

    private static async Task WaitUntilReadyAsync(Instance instance)
    {
        while (!(await instance.Node.CheckAsync(instance.Stopping)).IsEmpty)
        {
            await instance.DelayAsync(0.1.Seconds());
        }
    }

    /// <summary>A ready instance has what was committed before it started.</summary>
    private async Task CheckReadinessInSeatAsync(Instance instance)
    {
        var (createdAt, startedAt) = (instance.CreatedAt, World.Now);
        var earlier = base.Owed.Where(sent => sent.Acknowledged!.ReturnedAt < createdAt).ToList();
        await WaitUntilReadyAsync(instance);
        var readyAt = World.Now;
        if (readyAt - startedAt > CatchUpPromise.Timeout + CatchUpPromise.LatenessMax
            && World.CatchUps.Applies
            && !World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, createdAt))
        {
            Fail("ready-too-late", $"{instance} was not ready for {readyAt - startedAt}.");
        }

        var stored = await ReadAllAsync(instance);
        if (instance.IsServing && !instance.HasLostSeat && World.CatchUps.Applies
            && earlier.Find(message => !stored.Contains(message)) is { } lacking)
        {
            Fail("ready-too-early", $"{instance} is ready without {lacking}.");
        }
    }

    /// <summary>A deployment replaces the next node as soon as this one reports good health.
    /// </summary>
    private async Task CheckReadinessAsync(Instance instance)
    {
        var age = 1.Seconds();
        var earlier = base.Owed.Where(m => m.Attempts[^1].At < World.Now - age).ToList();
        await WaitUntilReadyAsync(instance);
        var isHealthy = !instance.Node.Status().Problems.Any();
        var stored = await ReadAllAsync(instance);
        if (isHealthy && instance.IsServing && !World.Accidents.Include(FaultKinds.Fork)
            && World.Accidents.AreOnly(
                FaultKinds.Replacement, instance.Machine, instance.CreatedAt - age - 14.Seconds())
            && earlier.Find(message => !stored.Contains(message)) is { } lacking)
        {
            Fail("ready-too-early", $"The new {instance} is healthy without {lacking}.");
        }
    }
}
