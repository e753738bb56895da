using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>A memory topic that keeps messages for the seconds in "keep", or for a minute.
/// </summary>
internal sealed class MemoryFeature : TopicFeature
{
    private const FaultKinds Restart = FaultKinds.Stop | FaultKinds.Kill | FaultKinds.DiskLoss;

    public override string Name => "memory";

    public override string Topic => "memory:events";

    public override bool IsDurable => false;

    /// <summary>A restart can end the only copy of a message, and a reader's position.</summary>
    public override IEnumerable<SentMessage> Owed => base.Owed.Where(
        message => !World.Accidents.Include(Restart, since: message.Attempts[0].At)
            && !Machines.Any(machine => WasDown(machine, message.Attempts[0].At)));

    public override TimeSpan? Keep =>
        Settings.Has("keep") ? Settings.Duration("keep") : TimeSpan.FromMinutes(1);

    public override string PlanSettings(Dice dice) => dice.Pick("", "keep=15");

    /// <summary>
    /// The reader that catches up now and then can come too late, and so can a subscription that is
    /// reopened with unacknowledged messages. The check "gap-without-cause" judges the latter.
    /// </summary>
    public override bool ExpectsWarning(string name, string text) =>
        name == "EntriesMissed" && text.Contains($"topic '{Topic}'", StringComparison.Ordinal);

    public override GossipOptions Configure(Machine machine, GossipOptions options)
    {
        TopicLimits[] limits = Settings.Has("keep") ? [new(Topic) { Keep = Keep }] : [];
        var retention = options.Retention;
        return base.Configure(machine, options) with
        {
            Retention = retention with { Topics = [.. retention.Topics, .. limits] },
        };
    }

    /// <summary>
    /// A start can fail or be slow long after the fault that has ended the previous instance. The
    /// new readers begin with what is left.
    /// </summary>
    private bool WasDown(Machine machine, TimeSpan publishedAt) => machine.Instance is { } instance
        && (publishedAt < instance.CreatedAt || publishedAt + Keep < instance.StartedAt);
}
