using System.Text;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The network in which entries spread. Up to 25 nodes are all connected; in larger networks each
/// dials ten others. A frame is 10 to 50 ms on its way, always about the same between two nodes.
/// </summary>
internal static class Overlay
{
    private const int AuthorsMax = 8;
    private const int AllConnectedMax = 25;
    private const int Dials = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(60);

    /// <summary>Until the nodes are connected, and their meshes at rest.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(6);

    /// <param name="trial">Its seed decides who dials whom, and how long links are.</param>
    /// <param name="targetsOf">Whom a node dials instead, if not null.</param>
    public static ClusterShape ShapeOf(Trial trial, Func<int, int[]?>? targetsOf = null)
    {
        var (nodes, random) = (trial.Nodes, new Random(trial.Seed));
        var all = Enumerable.Range(0, nodes).ToArray();
        int[][] dials =
        [
            .. all.Select(node => targetsOf?.Invoke(node)
                ?? (nodes <= AllConnectedMax
                    ? all[..node]
                    : [.. random.GetItems(all, Dials).Distinct().Where(other => other != node)])),
        ];
        var delays = new Dictionary<(int, int), double>();
        return new()
        {
            Nodes = nodes,
            Seed = trial.Seed,
            Mutation = trial.Mutation,
            DialsOf = node => dials[node],
            DelayOf = (from, to) =>
            {
                var link = (Math.Min(from, to), Math.Max(from, to));
                if (!delays.TryGetValue(link, out var delay))
                {
                    delays[link] = delay = 10 + (40 * random.NextDouble());
                }

                return TimeSpan.FromMilliseconds(delay * (0.9 + (0.2 * random.NextDouble())));
            },
        };
    }

    /// <summary>Those of the nodes that publish: eight, if there are so many.</summary>
    public static SimulatedNode[] AuthorsOf(IReadOnlyList<SimulatedNode> nodes)
    {
        var authors = Math.Min(AuthorsMax, nodes.Count);
        return [.. Enumerable.Range(0, authors).Select(i => nodes[i * nodes.Count / authors])];
    }

    /// <summary>For so long these nodes publish, each time another one.</summary>
    public static void Write(
        Cluster cluster, SimulatedNode[] nodes, TimeSpan length, int perSecond, int bytes = 8)
    {
        for (var end = cluster.Time.Now + length; cluster.Time.Now < end;)
        {
            var payload = new byte[bytes];
            cluster.Draw.Random.NextBytes(payload);
            cluster.Draw.Pick(nodes).Publish("t", payload);
            cluster.RunFor(TimeSpan.FromSeconds(1.0 / perSecond));
        }
    }

    /// <summary>
    /// Every author publishes so often, all at once, until the nodes have it all, a minute at most.
    /// </summary>
    public static Spread Measure(
        Cluster cluster, IReadOnlyList<SimulatedNode> nodes, SimulatedNode[] authors, int times)
    {
        using var spread = new Spread(cluster, nodes);
        for (var i = 0; i < times; i++)
        {
            foreach (var node in authors)
            {
                node.Publish("t", Encoding.UTF8.GetBytes($"{node.Number} {cluster.Time.Now}"));
            }

            cluster.RunFor(Pause);
        }

        cluster.RunUntil(Longest, () => spread.Lost == 0);
        return spread;
    }
}
