using System.Text;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Counts the intervals until rounds alone make a network equal in which every node wrote in every
/// topic. There should be at most 2 × diameter + ⌈log2 N⌉ in 99 % of seeds, never twice as many.
/// </summary>
internal sealed class RoundsAlone(Func<int, Random, IEnumerable<int>> dialsOf) : Scenario
{
    /// <summary>Each node is connected with the one before it.</summary>
    public static RoundsAlone Line { get; } = new((node, _) => node == 0 ? [] : [node - 1]);

    /// <summary>A line whose ends are connected; the first node dials the last.</summary>
    public static RoundsAlone Ring { get; } = new((node, _) => [node - 1]);

    /// <summary>Each node is connected with two of those before it, drawn at random.</summary>
    public static RoundsAlone Random { get; } = new((node, random) => Enumerable.Range(0, node)
        .OrderBy(_ => random.Next()).Take(2).ToArray());

    protected override void Play(Trial trial)
    {
        var random = new Random(trial.Seed);
        var nodes = trial.Nodes;
        int[][] dials =
        [
            .. Enumerable.Range(0, nodes).Select(node => dialsOf(node, random)
                .Select(other => (other + nodes) % nodes).Where(other => other != node).ToArray()),
        ];
        var (cluster, figures) = (trial.In(new(ShapeOf(trial, dials))), trial.Figures);
        cluster.Nodes.ToList().ForEach(n => n.Start());
        cluster.RunFor(TimeSpan.FromSeconds(6));
        var ends = cluster.Nodes.Sum(n => n.Record.Subscribers.Count);
        Broken.Unless(ends == 2 * dials.Sum(d => d.Length), "not every link is up");

        foreach (var node in cluster.Nodes)
        {
            foreach (var topic in cluster.Shape.Topics)
            {
                node.Publish(topic, Encoding.UTF8.GetBytes($"{topic} from {node.Number}"));
            }
        }

        var bound = (2 * DiameterOf(dials)) + (int)Math.Ceiling(Math.Log2(nodes));
        var interval = cluster[0].Options.Times.RoundInterval;
        cluster.RunFor(interval / 20);
        var taken = Convergence.Reach(cluster, 2 * bound * interval) / interval;
        figures["bound_max"] = bound;
        figures["intervals_max"] = taken;
        figures["beyond_bound"] = taken > bound ? 1 : 0;
    }

    private static ClusterShape ShapeOf(Trial trial, int[][] dials) => new()
    {
        Nodes = trial.Nodes,
        Seed = trial.Seed,
        Mutation = trial.Mutation,
        Topics = ["one", "two", "three"],
        DialsOf = node => dials[node],
        Tune = options => options with { Push = false },
    };

    /// <summary>The longest of the shortest ways between two nodes, in links.</summary>
    private static int DiameterOf(int[][] dials)
    {
        var neighbours = dials
            .SelectMany((others, node) => others.SelectMany(o => new[] { (node, o), (o, node) }))
            .ToLookup(link => link.Item1, link => link.Item2);
        return Enumerable.Range(0, dials.Length).Max(start =>
        {
            var (reached, distance) = (new HashSet<int> { start }, 0);
            for (var last = reached.ToArray(); reached.Count < dials.Length; distance++)
            {
                last = [.. last.SelectMany(node => neighbours[node]).Where(reached.Add)];
                Broken.Unless(last.Length > 0, "the network has two parts");
            }

            return distance;
        });
    }
}
