namespace Gossip.NodeSimulation;

/// <summary>A memory topic, with its default limits.</summary>
internal sealed class MemoryFeature : TopicFeature
{
    private const FaultKinds Restart = FaultKinds.Stop | FaultKinds.Kill | FaultKinds.DiskLoss;

    public override string Name => "memory";

    public override string Topic => "memory:events";

    public override bool IsDurable => false;

    /// <summary>A restart can end the only copy of a message, and a reader's position.</summary>
    public override IEnumerable<SentMessage> Owed => base.Owed.Where(
        message => !World.Accidents.Include(Restart, since: message.Attempts[0].At));

    protected override TimeSpan? Keep => TimeSpan.FromMinutes(1);
}
