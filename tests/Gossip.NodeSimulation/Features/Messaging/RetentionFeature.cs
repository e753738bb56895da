using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>A topic whose messages are deleted while some nodes and readers are away.</summary>
internal sealed class RetentionFeature : TopicFeature
{
    private static readonly Situation Deleted = new("retention: a node deleted old messages");

    public override string Name => "retention";

    protected override TimeSpan? Keep => TimeSpan.FromSeconds(20);

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        base.Configure(machine, options) with
        {
            // The defaults are longer than a story.
            Retention = options.Retention with
            {
                Topics = [.. options.Retention.Topics, new(Topic) { Keep = Keep }],
                SweepInterval = TimeSpan.FromSeconds(5),
            },
        };

    /// <summary>Each log is trimmed by itself, so a new reader can find a gap.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        text.StartsWith($"A reader of topic '{Topic}' missed", StringComparison.Ordinal);

    public override async Task AuditAsync(Instance instance)
    {
        var before = Owed.ToList();
        var stored = await ReadAllAsync(instance);
        World.Ledger.Count(Deleted, World.Accidents.All is [] && !before.All(stored.Contains));
        await base.AuditAsync(instance);
    }
}
