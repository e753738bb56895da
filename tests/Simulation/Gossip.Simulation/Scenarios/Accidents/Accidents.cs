using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>The accidents that can befall an <see cref="AccidentWorld"/>. Each ends healed.
/// </summary>
internal sealed class Accidents(AccidentWorld world)
{
    private static readonly TimeSpan ShortDelay = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan LongDelay = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan[] ClockErrors =
    [
        TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(-5), TimeSpan.FromDays(30),
        TimeSpan.FromDays(-30), TimeSpan.FromDays(400),
    ];

    private readonly Cluster _cluster = world.Cluster;
    private readonly Draw _draw = world.Cluster.Draw;

    public (string Name, Action Happen)[] All =>
    [
        ("images", RestoreImage), ("snapshots", RestoreSnapshotWithMemory), ("clones", Clone),
        ("restored_owners", RestoreOwner), ("removed_sites", RemoveOfflineSite),
        ("pauses", Pause), ("wrong_clocks", SetClockWrong),
    ];

    private SimulatedNode AnyNode => _draw.Pick([.. _cluster.Core]);

    /// <summary>No log may fork, which the watch checks because the author counts as honest.
    /// </summary>
    private void RestoreImage()
    {
        var node = AnyNode;
        var id = world[node].Schedules is null ? null : Schedule(node, ShortDelay);
        var image = node.TakeImage();
        world.RunFor(1);
        if (id is not null)
        {
            world.Ledger.Cancel(world[OtherMemberThan(node)], id);
        }

        RollBack(node, image, asksPeers: true);
    }

    private void RestoreSnapshotWithMemory()
    {
        var node = AnyNode;
        _cluster.Watch.TwoFaced.Add(node.Did);
        RollBack(node, node.TakeImage(), asksPeers: false);
    }

    private void RollBack(SimulatedNode node, DiskImage image, bool asksPeers)
    {
        world.Publish(node, 20);
        world.RunFor(1);
        node.Restore(image, isNoticed: false);
        world.RunFor(_draw.Random.Next(15));
        if (!asksPeers || _draw.Chance(0.5))
        {
            _cluster.Partition(node.Number);
        }

        world.Start(node, asksPeers);
        world.Publish(node, 30);
        world.RunFor(3);
        _cluster.Heal();
    }

    /// <summary>Both copies start from one image, and each may be offline at first.</summary>
    private void Clone()
    {
        var (original, copy) = (AnyNode, world.Spare);

        // Two members can each confirm the log to another copy before they see both.
        _cluster.Watch.TwoFaced.Add(original.Did);
        original.Stop();
        copy.Options = original.Options with { Listen = copy.Address };
        _cluster.Dead.Remove(copy.Number);
        copy.Restore(original.TakeImage(), isNoticed: false);
        SimulatedNode[] twins = [original, copy];
        _cluster.Partition([.. twins.Where(_ => _draw.Chance(0.3)).Select(node => node.Number)]);
        Array.ForEach(twins, node => world.Start(node));
        for (var round = 0; round < 2; round++)
        {
            Array.ForEach(twins, node => world.Publish(node, 10));
            world.RunFor(3);
            _cluster.Heal();
            world.RunFor(7);
        }

        copy.Stop();
        _cluster.Dead.Add(copy.Number);
        _cluster.Watch.Destroy(copy.Number);
    }

    private void RestoreOwner()
    {
        var owner = world.Members[0];
        owner.Restore(world.EarlyImage, isNoticed: _draw.Chance(0.5));
        world.Sites.ForEach(site => world.Publish(site, 5));
        world.Start(owner);
        world.Publish(owner, 5);
        world.RunFor(10);
        world.Invite(world.Sites[^1]);
    }

    private void RemoveOfflineSite()
    {
        var site = _draw.Pick(world.Sites);
        _cluster.Partition(site.Number);
        world.Publish(site, 5);
        world.Govern(world.TopicOf(site), new PolicyCommand.Revoke(site.Did));
        world.Publish(site, 5);
        world.Invite(site);
        _cluster.Heal();
    }

    private void Pause()
    {
        var node = _draw.Pick(world.Members);
        var id = Schedule(node, ShortDelay);
        Schedule(node, ShortDelay);
        world.RunFor(1);
        var seconds = _draw.Random.Next(12, 60);
        node.Freeze(TimeSpan.FromSeconds(seconds));
        world.Ledger.Cancel(world[OtherMemberThan(node)], id);
        world.RunFor(seconds + 1);
    }

    /// <summary>A clock jumps, or is wrong after a restart. Later it is corrected.</summary>
    private void SetClockWrong()
    {
        var (node, error) = (AnyNode, _draw.Pick(ClockErrors));
        UseClocks();
        var restarts = _draw.Chance(0.5);
        if (restarts)
        {
            node.Crash();
        }

        node.Clock.Jump(error);
        if (restarts)
        {
            world.Start(node);
        }

        world.RunFor(8);
        UseClocks();
        world.Publish(node, 3);
        world.RunFor(_draw.Random.Next(10, 80));
        node.Clock.Jump(-error);
    }

    private void UseClocks()
    {
        foreach (var member in world.Members)
        {
            Schedule(member, LongDelay);
            world[member].Schedules!.PutValue(world.Ledger.NextName(), TimeSpan.FromDays(60));
        }

        world.RunFor(1);
    }

    private string Schedule(SimulatedNode node, TimeSpan delay) =>
        world.Ledger.Schedule(world[node], delay);

    private SimulatedNode OtherMemberThan(SimulatedNode node) =>
        _draw.Pick([.. world.Members.Where(member => member != node)]);
}
