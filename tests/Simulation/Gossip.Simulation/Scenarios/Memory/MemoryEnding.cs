using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>Checks what is left of the memory scenario when nobody publishes any more.</summary>
internal static class MemoryEnding
{
    public static void Check(MemoryWorld world)
    {
        var cluster = world.Cluster;
        world.Owner.Govern(world.Owned, new PolicyCommand.Revoke(world.Guest.Did));
        var longest = cluster.Nodes.Select(MemoryWorld.LimitsOf).MaxBy(limits => limits.Keep);
        cluster.RunFor((longest.Keep * 1.25) + MemoryWorld.RecoveryTime);
        Convergence.Reach(cluster, TimeSpan.FromSeconds(10));
        cluster.RunFor(TimeSpan.FromMinutes(11));

        // A node that keeps entries for long would need hours to forget their logs.
        foreach (var node in cluster.Nodes
            .Where(node => MemoryWorld.LimitsOf(node).Keep <= TimeSpan.FromMinutes(1)))
        {
            CheckForgotten(node, world.Public);
            CheckForgotten(node, world.Owned);
        }

        Convergence.Quieten(cluster);
        foreach (var node in cluster.Nodes)
        {
            CheckDisk(node, world.Public);
            CheckDisk(node, world.Owned);
        }

        CheckRevocationSurvives(world);
    }

    private static void CheckForgotten(SimulatedNode node, TopicRef topic)
    {
        var record = node.Load(topic);
        var left = record.Logs.ExceptBy(record.Policies.Select(e => e.Dot.Log), log => log.Log);
        Broken.Unless(
            !left.Any(),
            $"node {node.Number} still remembers {left.First()} in {topic.Name.Label}");
    }

    private static void CheckDisk(SimulatedNode node, TopicRef topic)
    {
        var disk = node.Disk.Store;
        var record = disk.LoadAsync(topic, node.Disk.GenerationOf(topic.Id), default)
            .GetAwaiter().GetResult();
        var stored = disk.StatisticsAsync(topic.Id, default).GetAwaiter().GetResult();
        Broken.Unless(
            record.Position == 0 && stored.Entries <= record.Policies.Length
                && (!topic.Name.IsPublic || record is { Logs: [], Policies: [] }),
            $"node {node.Number} has more than policy of {topic.Name.Label} on its disk");
    }

    /// <summary>The nodes start without peers, so that each has only its own disk.</summary>
    private static void CheckRevocationSurvives(MemoryWorld world)
    {
        var cluster = world.Cluster;
        var before = cluster.Nodes.Select(node => ReadersAt(node, world)).ToArray();
        cluster.Nodes.ToList().ForEach(node => node.Crash());
        cluster.Network.Partition(node => node.Number);
        cluster.Nodes.ToList().ForEach(node => node.Start());
        cluster.RunFor(TimeSpan.FromSeconds(1));
        foreach (var (node, readers) in cluster.Nodes.Zip(before))
        {
            Broken.Unless(
                ReadersAt(node, world).SequenceEqual(readers),
                $"node {node.Number} knows other readers after its restart");
            Broken.Unless(
                node == world.Guest || !readers.Contains(world.Guest.Number),
                $"node {node.Number} does not know of the revocation");
        }

        Convergence.Reach(cluster, TimeSpan.FromSeconds(20));
    }

    private static int[] ReadersAt(SimulatedNode node, MemoryWorld world)
    {
        var readers = node.RightsIn(world.Owned).Readers;
        return [.. world.Cluster.Nodes.Where(n => readers.Allow(n.Did)).Select(n => n.Number)];
    }
}
