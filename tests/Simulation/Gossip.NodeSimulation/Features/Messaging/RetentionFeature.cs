using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// A topic whose messages are deleted while some nodes and readers are away. They are deleted for
/// their age, unless the topic has "no-age", and for the quota in "bytes".
/// </summary>
internal sealed class RetentionFeature : TopicFeature
{
    // The defaults are longer than a story.
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);

    private readonly DeletionWatch _deletions;

    public RetentionFeature() => _deletions = new(this);

    public override string Name => "retention";

    public TimeSpan? AgeMax => Settings.Has("no-age") && Quota is not null ? null : 20.Seconds();

    public long? Quota => Settings.Has("bytes") ? Settings.Number("bytes") : null;

    public override TimeSpan? Keep => Quota is null ? AgeMax : Grace;

    public override string PlanSettings(Dice dice) =>
        dice.Pick("", "bytes=2000", "bytes=4000", "bytes=4000 no-age");

    public override GossipOptions Configure(Machine machine, GossipOptions options)
    {
        var limits = new TopicLimits(Topic) { Keep = AgeMax, BytesMax = Quota };
        return base.Configure(machine, options) with
        {
            Retention = options.Retention with
            {
                Topics = [.. options.Retention.Topics, limits],
                SweepInterval = SweepInterval,
                Grace = Grace,
            },
        };
    }

    public override void OnStarted(Instance instance)
    {
        base.OnStarted(instance);
        instance.KeepRunning("watch of deletions", () => _deletions.RunAsync(instance));
    }

    /// <summary>Each log is trimmed by itself, and keeps its last entry beyond a quota.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        text.StartsWith($"A reader of topic '{Topic}' missed", StringComparison.Ordinal)
        || text.StartsWith($"Topic '{Topic}' exceeds its quota", StringComparison.Ordinal);
}
