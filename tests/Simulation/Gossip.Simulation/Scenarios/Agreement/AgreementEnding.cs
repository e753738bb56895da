using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Ends all faults, waits until the members agree, and checks that their rounds then end equal and
/// that no node goes on asking for anything.
/// </summary>
internal static class AgreementEnding
{
    private static readonly TimeSpan AgreeWithin = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Nodes that store nothing for this long are stuck. The slowest step is a notice to a former
    /// member, which waits for the next ping.
    /// </summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(12);

    /// <summary>Longer than a redial and than a settling period, so entities have rested.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(1300);

    /// <exception cref="BrokenException">They do not agree in time.</exception>
    public static FinalState Reach(AgreementWorld world)
    {
        var cluster = world.Cluster;
        Convergence.Calm(cluster);
        if (world.Operations.Any(operation => operation.Kind == Occurrence.Commanded))
        {
            world.Entities.ToList().ForEach(entities => entities.Attach());
        }

        var (began, deadline) = (cluster.Time.Now, cluster.Time.Now + AgreeWithin);
        for (var attempt = 1; ; attempt++)
        {
            cluster.RunFor(Quiet * Math.Min(attempt, 3));
            cluster.RunUntil(deadline - cluster.Time.Now + Quiet, () => IsQuiet(world));
            var state = new FinalState(world);
            var problem = !IsQuiet(world)
                ? "the nodes never stop writing"
                : new AgreementCheck(world, state).FindProblem() ?? FindUnrest(world, state);
            if (problem is null)
            {
                return state;
            }

            var idle = cluster.Time.Now - (world.LastCommit > began ? world.LastCommit : began);
            Broken.Unless(cluster.Time.Now < deadline && idle < StuckAfter, problem);
            if (attempt >= 3)
            {
                new Operators(world).Help(state);
            }
        }
    }

    private static bool IsQuiet(AgreementWorld world) =>
        world.Cluster.Time.Now - world.LastCommit >= Quiet;

    /// <summary>Starts a round on every link: none may find work.</summary>
    private static string? FindUnrest(AgreementWorld world, FinalState state)
    {
        var cluster = world.Cluster;
        var (before, lastCommit) = (cluster.Nodes.Select(Activity).ToArray(), world.LastCommit);
        var calls = cluster.Nodes.Select(node => (Node: node, Call: node.Sync(null))).ToArray();
        cluster.RunUntil(
            AgreeWithin, () => calls.All(c => c.Node.Record.Syncs.ContainsKey(c.Call)));
        foreach (var (node, call) in calls.Where(c => state.Members.Contains(c.Node)))
        {
            var results = node.Record.Syncs.GetValueOrDefault(call, []);
            foreach (var peer in state.Members.Where(peer => peer != node))
            {
                var result = results.FirstOrDefault(r => r.Did == peer.Did.ToString());
                if (result is not { IsEqual: true })
                {
                    return $"a round does not end equal: node {node.Number} with {peer.Number}: "
                        + (result?.Outcome ?? "no result");
                }
            }
        }

        return cluster.Nodes.FirstOrDefault(n => Activity(n) != before[n.Number]) is { } busy
                ? $"rounds go on finding work: node {busy.Number}, from {before[busy.Number]} to "
                    + $"{Activity(busy)} pulls, repairs and failures"
            : world.LastCommit != lastCommit ? "the nodes never stop writing"
            : null;
    }

    private static (long Pulls, long Repairs, long Failures) Activity(SimulatedNode node) => (
        node.Record[Counter.PullsSent],
        node.Record[Counter.RoundsMended],
        node.Record[Counter.RoundsFailed]);
}
