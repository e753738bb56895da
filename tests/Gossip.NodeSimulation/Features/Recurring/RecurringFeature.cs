using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation;

/// <summary>
/// A message that recurs every few seconds, and a group that handles it. After the step "change",
/// the instances that start have another expression, as in a rolling deployment.
/// </summary>
internal sealed class RecurringFeature : Feature
{
    private const string Topic = "recurring";

    private readonly OccurrenceChecks _checks;
    private int _period = 10;

    public RecurringFeature() => _checks = new(this);

    public override string Name => "recurring";

    public int MaxMissed => Settings.Has("missed") ? Settings.Number("missed") : 1;

    /// <summary>Each instance, with the seconds between the occurrences that it declares.</summary>
    public List<(Instance Instance, int Period)> Declarations { get; } = [];

    /// <summary>When each instance had finished its start.</summary>
    public Dictionary<Instance, TimeSpan> StartedAt { get; } = [];

    public override string PlanSettings(Dice dice) => dice.Pick("", "missed=0", "missed=50");

    public override void Plan(Planner plan)
    {
        if (plan.Dice.Chance(0.3))
        {
            plan.Add(plan.PickMoment(), "change period=15");
        }
    }

    public override void AddServices(
        Instance instance, GossipBuilder gossip, IServiceCollection services)
    {
        Declarations.Add((instance, _period));
        gossip.WithRecurringMessage(
            "tick", $"*/{_period} * * * * *", Topic, at => $"{at:O}",
            new() { MaxMissed = MaxMissed });
    }

    public override void OnStarted(Instance instance)
    {
        StartedAt[instance] = World.Now;
        instance.KeepRunning("reader of recurring messages", () => FollowAsync(instance));
        instance.KeepRunning(
            "worker for recurring messages",
            () => instance.Node.Groups.JoinAsync<string>(Topic, "jobs", HandleAsync));

        Task HandleAsync(Message<string> message, CancellationToken stop)
        {
            instance.Note($"handled {message.MessageId}");
            _checks.CheckHandling(OccurrenceOf(message));
            return Task.CompletedTask;
        }
    }

    public override void Execute(Command step) =>
        _period = step.Verb == "change" ? step.Number("period") : throw step.Unknown();

    public override void OnHealed() => _checks.HealedAt = World.Now;

    public override IEnumerable<Finding> FindUnmet() => _checks.FindUnmet();

    /// <summary>The remedy for a record from the future ends with the id of that record.</summary>
    public override Task? StartRemedy(Instance instance, NodeProblem problem) =>
        problem.Code == NodeProblemCodes.RecurringOverdue
        && problem.Remedy.Split(' ') is [.., "cancel", Topic, var id]
            ? instance.Node.CancelDelayedAsync(Topic, id)
            : null;

    /// <summary>Returns the time of the story that a message names.</summary>
    private TimeSpan OccurrenceOf(Message<string> message) =>
        ToStoryTime(DateTimeOffset.Parse(message.Value, CultureInfo.InvariantCulture));

    private TimeSpan ToStoryTime(DateTimeOffset time) => time - World.Loop.TrueTime + World.Now;

    private async Task FollowAsync(Instance instance)
    {
        await foreach (var message in
            instance.Node.SubscribeAsync<string>(Topic, new(), instance.Stopping))
        {
            _checks.CheckPublication(OccurrenceOf(message), message.IdempotencyKey);
        }
    }
}
