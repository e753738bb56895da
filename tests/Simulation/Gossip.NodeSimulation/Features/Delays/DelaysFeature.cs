using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Delayed messages that are retried, replaced and canceled at any member.</summary>
internal sealed class DelaysFeature : Feature
{
    public const string Topic = "delays";

    /// <summary>The topic in which nodes keep the schedules.</summary>
    public static readonly string Schedules = $"delayed/{TopicRef.Parse(Topic).Id}";

    private readonly DelayReader _reader;
    private readonly DelayAudit _audit;

    public DelaysFeature()
    {
        Caller = new(this);
        _reader = new(this);
        _audit = new(this);
    }

    public override string Name => "delays";

    public override IReadOnlyList<Moment> Moments => [Moment.Cancel, Moment.Due, Moment.Receipt];

    public DelayCaller Caller { get; }

    /// <summary>One for each instance that has started, in that order.</summary>
    public List<ScheduleHolder> Holders { get; } = [];

    public override void Plan(Planner plan) => new DelayPlan(plan).AddSteps();

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, TopicRef.Parse(Topic)] };

    public override void OnStarted(Instance instance)
    {
        var holder = new ScheduleHolder(this, instance);
        Holders.Add(holder);
        instance.Start(() => holder.History.RecordAsync(new OverdueWatch(this, holder).Check));
        instance.KeepRunning("list of schedules", holder.WatchAsync);
        instance.KeepRunning("reader of delayed messages", () => _reader.FollowAsync(holder));
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "schedule" => instance => Caller.ScheduleAsync(GetHolder(instance), step),
        "cancel" => instance => Caller.CancelAsync(GetHolder(instance), step),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) =>
        _audit.Record(GetHolder(instance), await _reader.ReadAllAsync(instance));

    public override IEnumerable<Finding> FindUnmet() => _audit.FindUnmet();

    public override void OnFinished() => _audit.CheckHistory();

    public override bool ExpectsWarning(string name, string text) =>
        text.Contains("counts as a retry and sets no new time", StringComparison.Ordinal);

    private ScheduleHolder GetHolder(Instance instance) =>
        Holders.Single(holder => holder.Instance == instance);
}
