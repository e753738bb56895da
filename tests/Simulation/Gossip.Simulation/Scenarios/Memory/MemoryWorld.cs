using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Memory;

namespace Gossip.Simulation.Scenarios;

/// <summary>The topics and limits of the memory scenario, and the times of its faults.</summary>
internal sealed class MemoryWorld
{
    /// <summary>After a fault, nodes have this long to connect again and to catch up.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(15);

    private readonly List<(TimeSpan From, TimeSpan To)> _faults = [];

    public MemoryWorld(Cluster cluster)
    {
        Cluster = cluster;
        Owned = PolicyChanges.Found(cluster, "memory:plans");
        cluster.Watch.MemoryTopics.UnionWith([Public.Id, Owned.Id]);
        var shared = DrawLimits();
        foreach (var node in cluster.Nodes)
        {
            node.Join(Public, null);
            var limits = cluster.Shape.Seed % 2 == 0 ? shared : DrawLimits();
            node.Options = node.Options with { Retention = limits };
        }

        // One node still offers logs that the others have forgotten.
        if (cluster.Shape.Seed % 4 == 1)
        {
            var node = AnyNode();
            node.Options = node.Options with
            {
                Retention = new() { MemoryKeep = TimeSpan.FromMinutes(15) },
            };
        }
    }

    public Cluster Cluster { get; }

    public TopicRef Durable { get; } = new("t");

    public TopicRef Public { get; } = new("memory:news");

    public TopicRef Owned { get; }

    public SimulatedNode Owner => Cluster[0];

    /// <summary>The node that is revoked. It is the last one, so that it splits no line.</summary>
    public SimulatedNode Guest => Cluster.Nodes[^1];

    public TimeSpan Now => Cluster.Time.Now;

    /// <summary>When each node's topics last began to run after a restart or a pause.</summary>
    public Dictionary<int, TimeSpan> ResumedAt { get; } = [];

    /// <summary>When a node was cut off from all others, and until when.</summary>
    public List<(int Node, TimeSpan From, TimeSpan To)> Absences { get; } = [];

    public static MemoryLimits LimitsOf(SimulatedNode node) =>
        MemoryLimits.Of(ChosenLimits.None, null, node.Options.Retention);

    public SimulatedNode AnyNode() => Cluster.Draw.Pick(Cluster.Nodes);

    public void Start()
    {
        NoteFault(TimeSpan.Zero);
        Cluster.Nodes.ToList().ForEach(node => node.Start());
        foreach (var node in Cluster.Nodes.Skip(1))
        {
            Owner.Govern(Owned, PolicyChanges.Invite(node));
        }

        Cluster.RunFor(RecoveryTime);
    }

    public void NoteFault(TimeSpan length) => _faults.Add((Now, Now + length));

    /// <summary>Whether all nodes were running and connected around a time.</summary>
    public bool WasCalm(TimeSpan at) =>
        !_faults.Exists(fault => at > fault.From - RecoveryTime && at < fault.To + RecoveryTime);

    private GossipRetentionOptions DrawLimits() => new()
    {
        MemoryKeep = TimeSpan.FromSeconds(Cluster.Draw.Pick([2, 10, 30, 60])),
        MemoryTopicBytesMax = Cluster.Draw.Pick([64 << 10, 128 << 10, 16 << 20]),
        MemoryBytesMax = Cluster.Draw.Pick([96 << 10, 128 << 20, 128 << 20]),
    };
}
