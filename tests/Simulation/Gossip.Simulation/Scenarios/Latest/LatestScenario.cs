using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Nodes write, delete and compact a few keys during partitions, with wrong clocks, crashes in the
/// middle of snapshots, expiring values and late joiners. In two of three seeds, a fork or a
/// revocation withdraws entries. In the end all have the same values, and little else.
/// </summary>
internal sealed class LatestScenario : Scenario
{
    private const int Steps = 160;
    private const int Keys = 8;

    /// <summary>The suspect writes only these keys, so that all promises hold for the rest.
    /// </summary>
    private const int SuspectsKeys = 2;

    protected override void Play(Trial trial)
    {
        var world = new LatestWorld(trial);
        var random = world.Cluster.Draw.Random;
        var suspectsEntries = RecordEntriesOf(world.Cluster[1], world.Cluster);
        var joinStep = random.Next(Steps);
        var cutStep = random.Next(Steps / 2, Steps);
        for (var step = 0; step < Steps; step++)
        {
            // Many writes at the end would overwrite what went wrong.
            Act(world, writes: step < Steps - 30 || random.Next(5) == 0);
            if (step == joinStep)
            {
                world.Members[^2].Node.Start();
            }

            if (step == cutStep)
            {
                Withdraw(world, trial.Seed % 3, suspectsEntries);
            }

            world.RunFor(TimeSpan.FromMilliseconds(200));
        }

        world.Cluster.Heal();
        Finish(world);
        trial.Figures["writes"] = world.Ledger.Writes;
        trial.Figures["snapshots"] = world.Members.Sum(member => member.SnapshotsBegun);
    }

    private static List<Entry> RecordEntriesOf(SimulatedNode author, Cluster cluster)
    {
        var entries = new List<Entry>();
        cluster.Watch.Happened += (node, effect) =>
        {
            if (node == author && effect is Effect.Acknowledge(_, [var receipt, ..]))
            {
                entries.Add(node.Find(receipt.Entry)!);
            }
        };
        return entries;
    }

    private static void Act(LatestWorld world, bool writes)
    {
        var cluster = world.Cluster;
        var draw = cluster.Draw;
        var member = draw.Pick(world.Members);
        var isSuspect = member.Node.Number == 1;
        switch (draw.Random.Next(100))
        {
            case < 7:
                var sides = draw.Random.Next(1, 4);
                var sideOf = cluster.Nodes.Select(_ => draw.Random.Next(sides)).ToArray();
                cluster.Heal();
                cluster.Network.Partition(node => sideOf[node.Number]);
                break;
            case var _ when !member.Node.IsWhole:
                break;
            case var roll when roll < (member.IsWritingSnapshot ? 25 : 9):
                world.Note("seeds_with_crash_in_snapshot", member.IsWritingSnapshot);
                cluster.Crash(member.Node, draw.Around(TimeSpan.FromSeconds(1)));
                break;
            case < 11:
                member.ClockError = world.DrawClockError();
                break;
            case < 25:
                CheckRestart(member, cluster);
                break;
            case var roll when roll < (isSuspect ? 65 : 37):
                member.BeginSnapshot();
                break;
            case var _ when writes && member.MayWrite:
                var key = $"key-{draw.Random.Next(isSuspect ? SuspectsKeys : Keys)}";
                TimeSpan? life = draw.Chance(0.2) ? draw.Around(TimeSpan.FromSeconds(1)) : null;
                member.Write(key, world.Ledger.Announce(member, key), draw.Chance(0.35), life);
                break;
        }
    }

    private static void CheckRestart(SimulatedLatest member, Cluster cluster)
    {
        var running = SimulatedLatest.Show(member.Winners);
        var restarted = SimulatedLatest.Show(member.Recompute());

        // A mutation must be found by a broken promise, not by a comparison with correct code.
        Broken.Unless(
            running == restarted || cluster.Mutation != Mutation.None,
            $"node {member.Node.Number} has [{running}], but [{restarted}] after a restart");
    }

    private static void Withdraw(LatestWorld world, int way, List<Entry> suspectsEntries)
    {
        var cluster = world.Cluster;
        if (way == 1)
        {
            cluster[0].Govern(world.Topic, new PolicyCommand.Revoke(cluster[1].Did));
        }
        else if (way == 2 && suspectsEntries.Count > 0)
        {
            var real = cluster.Draw.Pick(suspectsEntries);
            var other = Entry.Sign(
                real.Header with { Time = 1 }, real.PayloadList, new SimulatedKeys(1));
            cluster.Watch.Forge(other);
            new HostileRelay(cluster, world.Topic.Id)
                .Say(cluster[0], [], [new(real.SignedHeader, other.SignedHeader)]);
        }
    }

    private static void Finish(LatestWorld world)
    {
        var owner = world.Members[0];
        Agree(world, world.Members[..^1]);
        world.Ledger.CheckOutcome(owner.Winners, world.AreClocksClose);
        var values = SimulatedLatest.Show(owner.Winners.Where(LatestLedger.IsLasting));

        // Much later, one snapshot drops all deletions and expired values, and a node joins.
        owner.ClockError = TimeSpan.FromDays(1);
        owner.BeginSnapshot();
        WaitUntil(world, "covered entries stay", () => IsCompact(owner, world.Topic));
        world.Members[^1].Node.Start();
        var members = Agree(world, world.Members);
        Broken.Unless(
            SimulatedLatest.Show(owner.Winners) == values, "a snapshot changed the values");
        WaitUntil(world, "covered entries stay", () => members.All(m => IsCompact(m, world.Topic)));
    }

    /// <summary>Waits until the nodes that may read have exchanged all, and compares them.
    /// </summary>
    private static List<SimulatedLatest> Agree(LatestWorld world, List<SimulatedLatest> started)
    {
        WaitUntil(world, "a node stays down", () => started.All(member => member.Node.IsWhole));
        var readers = world.Cluster[0].RightsIn(world.Topic).Readers;
        var members = started.FindAll(member => readers.Allow(member.Node.Did));
        WaitUntil(world, "the nodes do not deliver the same", HaveExchanged);
        if (members.Any(member => member.State.UsesWithdrawn))
        {
            // The documentation leaves this to an operator if no writer has seen that snapshot.
            world.Note("seeds_with_forced_snapshot");
            members[0].BeginSnapshot();
            WaitUntil(world, "the nodes do not deliver the same", HaveExchanged);
        }

        foreach (var member in members)
        {
            var own = SimulatedLatest.Show(member.Winners);
            var owners = SimulatedLatest.Show(members[0].Winners);
            Broken.Unless(own == owners, $"node {member.Node.Number} has [{own}], not [{owners}]");
            CheckRestart(member, world.Cluster);
        }

        return members;

        bool HaveExchanged() => members.All(m => !m.IsWritingSnapshot && !m.State.HasGap)
            && members.DistinctBy(member => member.Node.RootOf(world.Topic)).Count() == 1
            && members.All(member => member.Delivery.Blocked.IsEmpty);
    }

    private static bool IsCompact(SimulatedLatest member, TopicRef topic) =>
        !member.IsWritingSnapshot && member.Node.Delivered(topic)
            .Where(entry => entry.Dot.Seq <= member.State.Cover.Get(entry.Dot.Log))
            .CountBy(entry => entry.Dot.Log).All(log => log.Value == 1);

    /// <summary>The condition must hold twice, so that no commit is still under way.</summary>
    private static void WaitUntil(LatestWorld world, string failure, Func<bool> condition)
    {
        var deadline = world.Cluster.Time.Now + TimeSpan.FromMinutes(1);
        for (var held = 0; held < 2; held = condition() ? held + 1 : 0)
        {
            Broken.Unless(world.Cluster.Time.Now < deadline, $"{failure}:\n{Describe(world)}");
            world.RunFor(TimeSpan.FromSeconds(0.5));
        }
    }

    private static string Describe(LatestWorld world) => string.Join('\n', world.Running.Select(m =>
        $"node {m.Node.Number}: gap {m.State.HasGap}, withdrawn {m.State.UsesWithdrawn}, "
        + $"root {m.Node.RootOf(world.Topic).A:x}, delivered {m.Delivery.Clock}, "
        + $"covered {m.State.Cover}, missing {string.Join(' ', m.Delivery.Missing)}"));
}
