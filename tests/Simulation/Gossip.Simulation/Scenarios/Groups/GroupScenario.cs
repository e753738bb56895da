using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Runs the library's <see cref="GroupCoordinator"/> on every node while messages are published and
/// workers join and leave. With faults, nodes also crash, are restored from backups, delete old
/// entries, fill their disks and are partitioned, handlers end their processes, and workers handle
/// different types. In the end only the handlers still fail, and a rolling deployment gives every
/// node a worker for all types.
/// </summary>
internal sealed class GroupScenario(bool hasFaults) : Scenario
{
    private const int Entries = 40;
    private static readonly TimeSpan Active = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FinishWithin = TimeSpan.FromSeconds(40);

    protected override void Play(Trial trial)
    {
        var world = new GroupWorld(trial, hasFaults);
        world.Nodes.ForEach(node => node.Start());
        world.Nodes[^1].Join();
        Repeat(world, Entries, node => node.Replica.Publish());
        Repeat(world, 12, node => ChangeWorker(world, node));
        Repeat(world, 1, node => node.SendDeadLettersBack());
        Repeat(world, 4, node => node.DecideOnFailure());
        if (hasFaults)
        {
            Repeat(world, 3, node => node.Crash());
            Repeat(world, 2, node => node.BackUp());
            Repeat(world, 1, node => node.Restore());
            Repeat(world, 2, _ => world.Partition());
            Repeat(world, world.IsPinned ? 0 : 6, node =>
                node.Replica.Trim(world.Draw.Random.Next(world.Ledger.Entries.Count + 1)));
            Repeat(world, 2, node => node.IsDiskFull = !node.IsDiskFull);
        }

        if (world.IsAged)
        {
            Repeat(world, 2, node => node.Replace());
            Repeat(world, 8, node => node.Replica.ContinueOldLog());
        }

        world.Time.RunUntil(Active, () => false);
        world.Heal();
        world.Nodes.ForEach(node => node.IsDiskFull = false);
        world.DoTypesDiffer = false;
        while (!world.Nodes.All(node => node.IsWorking) || world.Ledger.Unfinished() is not null)
        {
            Broken.Unless(
                world.Time.Now < FinishWithin,
                $"the group does not finish: {world.Ledger.Unfinished() ?? "a worker is not up"}");
            world.DeployEverywhere();
            world.Time.RunUntil(world.Time.Now + TimeSpan.FromMilliseconds(100), () => false);
        }

        foreach (var (name, count) in world.Ledger.Counts)
        {
            trial.Figures[name] = count;
        }
    }

    private static void Repeat(GroupWorld world, int times, Action<GroupNode> act)
    {
        for (var i = 0; i < times; i++)
        {
            var node = world.Draw.Pick(world.Nodes);
            world.Time.In(Active * world.Draw.Random.NextDouble(), () => act(node));
        }
    }

    private static void ChangeWorker(GroupWorld world, GroupNode node)
    {
        if (node.HasWorker)
        {
            node.Leave(shutsDown: world.MayShutDown(node) && world.Draw.Chance(0.5));
        }
        else
        {
            node.Join();
        }
    }
}
