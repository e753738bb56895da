namespace Gossip.NodeSimulation;

/// <summary>A topic that keeps all messages, with a consumer group.</summary>
internal sealed class MessagesFeature : TopicFeature
{
    private readonly WorkerGroup _group;
    private readonly Dictionary<Machine, Inbox> _stored = [];

    public MessagesFeature() => _group = new(this);

    public override string Name => "messages";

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

    public override void OnStarted(Instance instance)
    {
        base.OnStarted(instance);
        _group.Start(instance);
        if (World.Accidents.Include(FaultKinds.Replacement, instance.Machine, instance.CreatedAt))
        {
            instance.Start(() => Calls.TryAsync(() => CheckReadinessAsync(instance)));
        }
    }

    public override void OnHealed() => Publisher.CheckDestroyed();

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
        return lacking.Concat(base.FindUnmet()).Concat(_group.FindUnmet());
    }

    public override bool ExpectsWarning(string name, string text) =>
        name == "DeadLetterWritten" || text.Contains(WorkerGroup.Failure, StringComparison.Ordinal);

    protected override string PlanHandling(Planner plan) => string.Join(
        ' ',
        plan.Maybe(0.5, $"partition={plan.Dice.Pick("x", "y")}"),
        plan.Maybe(0.3, $"work={plan.Dice.Pick(0.05, 2)}"),
        plan.Maybe(0.15, $"fails={plan.Dice.Pick(1, 1, 99)}"));

    /// <summary>A deployment replaces the next node as soon as this one reports good health.
    /// </summary>
    private async Task CheckReadinessAsync(Instance instance)
    {
        var earlier = base.Owed.Where(m => m.Attempts[^1].At < World.Now - 1.Seconds()).ToList();
        while (!(await instance.Node.CheckAsync(instance.Stopping)).IsEmpty)
        {
            await instance.DelayAsync(0.1.Seconds());
        }

        var isHealthy = !instance.Node.Status().Problems.Any();
        var stored = await ReadAllAsync(instance);
        if (isHealthy && instance.IsServing && !World.Accidents.Include(FaultKinds.Fork)
            && World.Accidents.AreOnly(
                FaultKinds.Replacement, instance.Machine, instance.CreatedAt - 15.Seconds())
            && earlier.Find(message => !stored.Contains(message)) is { } lacking)
        {
            Fail("ready-too-early", $"The new {instance} is healthy without {lacking}.");
        }
    }
}
