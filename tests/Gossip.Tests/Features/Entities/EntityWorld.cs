using Gossip.Actors.Features.Entities.History;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Entities;

/// <summary>
/// A random history of one entity on three or four nodes: their clocks are off by up to 40 ms, they
/// are cut off from each other at times, and hear of each other's changes late, in causal order.
/// Between a decision and its signature others' changes arrive.
/// </summary>
internal sealed class EntityWorld
{
    private static readonly string[] Ops =
        ["write", "write", "add x", "add x", "add y", "remove x", "remove y", "clear", "+3", "-2"];

    private readonly Random _random;
    private readonly Node[] _nodes;
    private readonly long _now = 1_700_000_000_000;

    public EntityWorld(int seed)
    {
        _random = new(seed);
        _nodes =
        [
            .. Enumerable.Range(0, _random.Next(3, 5))
                .Select(i => new Node(i, _random.Next(-40, 41))),
        ];
        bool[]? sides = null;
        for (var steps = _random.Next(20, 80); steps > 0; steps--)
        {
            _now += _random.Next(7);
            if (_random.NextDouble() < .05)
            {
                sides = sides is null ? [.. _nodes.Select(_ => _random.NextDouble() < .5)] : null;
            }

            Step(_random.Next(_nodes.Length), sides);
        }

        _nodes.ToList().ForEach(Sign);
        for (var round = 0; round < _nodes.Length; round++)
        {
            foreach (var (to, from) in _nodes.SelectMany(_ => _nodes, (to, from) => (to, from)))
            {
                Pull(to, from, int.MaxValue);
            }
        }
    }

    /// <summary>The order in which each node was given the changes.</summary>
    public IEnumerable<IReadOnlyList<EntityChange>> Deliveries => _nodes.Select(n => n.Delivered);

    /// <summary>The changes that a writer had applied when it decided on one.</summary>
    public Dictionary<EntityChange, HashSet<EntityChange>> Applied { get; } = [];

    private void Step(int number, bool[]? sides)
    {
        var (node, action) = (_nodes[number], _random.NextDouble());
        if (action < .25)
        {
            node.Decided ??= (Ops[_random.Next(Ops.Length)], [.. node.Delivered]);
        }
        else if (action < .45)
        {
            Sign(node);
        }
        else
        {
            var other = _random.Next(_nodes.Length);
            if (sides is null || sides[number] == sides[other])
            {
                Pull(node, _nodes[other], _random.Next(1, 7));
            }
        }
    }

    private void Sign(Node node)
    {
        if (node.Decided is not var (op, applied))
        {
            return;
        }

        var seq = node.Heads.GetValueOrDefault(node.Log) + 1;
        node.Time = Math.Max(node.Time, _now + node.Skew);
        var change = new EntityChange
        {
            Entry = node.Log * 1_000_000 + (UInt128)seq,
            Author = Some.Author(node.Number),
            Log = node.Log,
            Seq = seq,
            Payload = 0,
            Time = node.Time,
            Seen =
            [
                .. applied.Where(c => c.Log != node.Log).GroupBy(c => c.Log)
                    .Select(log => log.MaxBy(c => c.Seq)!.Entry),
            ],
            Events = System.Text.Encoding.ASCII.GetBytes(op),
        };
        Applied[change] = [.. applied];
        change = node.Deliver(change, new(node.Heads));
        node.Decided = null;
    }

    private static void Pull(Node to, Node from, int most)
    {
        foreach (var change in from.Delivered)
        {
            var clock = from.Clocks[change.Entry];
            if (most > 0 && to.Heads.GetValueOrDefault(change.Log) == change.Seq - 1
                && clock.All(c => to.Heads.GetValueOrDefault(c.Key) >= c.Value))
            {
                to.Deliver(change, clock);
                most--;
            }
        }
    }

    private sealed class Node(int number, int skew)
    {
        public int Number => number;

        public int Skew => skew;

        public UInt128 Log => (UInt128)number + 1;

        public long Time { get; set; }

        /// <summary>What it decided and has not signed yet, and what it had applied.</summary>
        public (string Op, EntityChange[] Applied)? Decided { get; set; }

        public List<EntityChange> Delivered { get; } = [];

        public Dictionary<UInt128, long> Heads { get; } = [];

        public Dictionary<UInt128, Dictionary<UInt128, long>> Clocks { get; } = [];

        public EntityChange Deliver(EntityChange change, Dictionary<UInt128, long> clock)
        {
            Delivered.Add(change);
            (Heads[change.Log], Clocks[change.Entry]) = (change.Seq, clock);
            return change;
        }
    }
}
