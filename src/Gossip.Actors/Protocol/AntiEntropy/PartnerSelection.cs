using System.Numerics;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// A strategy that chooses the peers with which the next rounds begin. A further one is a class and
/// a line in <see cref="All"/>.
/// </summary>
internal abstract class PartnerSelection(Random random)
{
    public const string Default = "round-robin";

    private static readonly (string Name, Func<Random, PartnerSelection> Create)[] All =
    [
        ("random", random => new RandomPartners(random)),
        (Default, random => new RoundRobin(random)),
        ("least-recent", random => new LeastRecent(random)),
        ("most-reliable", random => new MostReliable(random)),
    ];

    public static IEnumerable<string> Names => All.Select(strategy => strategy.Name);

    public static PartnerSelection Of(string name, Random random) =>
        All.Single(strategy => strategy.Name == name).Create(random);

    /// <summary>
    /// Peers to compare with in one interval. Adaptive: ⌈log₂(n + 1)⌉ of n, which is the number of
    /// bits of n: enough to reach all nodes in a few intervals, however many there are.
    /// </summary>
    public static int CountOf(int fanout, int peers) =>
        fanout != GossipAntiEntropyOptions.AdaptiveFanout ? Math.Min(fanout, peers)
            : peers == 0 ? 0
            : BitOperations.Log2((uint)peers) + 1;

    /// <summary>Chooses <paramref name="count"/> different ones of at least as many.</summary>
    public abstract IReadOnlyList<ComparedPeer> Choose(
        IReadOnlyCollection<ComparedPeer> peers, int count);

    /// <summary>All in an order drawn anew.</summary>
    protected ComparedPeer[] Shuffle(IEnumerable<ComparedPeer> peers)
    {
        ComparedPeer[] shuffled = [.. peers];
        random.Shuffle(shuffled);
        return shuffled;
    }

    private sealed class RandomPartners(Random random) : PartnerSelection(random)
    {
        public override IReadOnlyList<ComparedPeer> Choose(
            IReadOnlyCollection<ComparedPeer> peers, int count) => Shuffle(peers)[..count];
    }

    /// <summary>Each once per cycle, in an order drawn anew each cycle.</summary>
    private sealed class RoundRobin(Random random) : PartnerSelection(random)
    {
        private readonly Queue<ComparedPeer> _cycle = [];

        public override IReadOnlyList<ComparedPeer> Choose(
            IReadOnlyCollection<ComparedPeer> peers, int count)
        {
            var chosen = new List<ComparedPeer>(count);
            while (chosen.Count < count)
            {
                if (_cycle.Count == 0)
                {
                    // Those of this interval come last: it asks nobody twice.
                    Shuffle(peers.Except(chosen)).Concat(chosen).ToList().ForEach(_cycle.Enqueue);
                }

                if (_cycle.Dequeue() is var next && peers.Contains(next))
                {
                    chosen.Add(next);
                }
            }

            return chosen;
        }
    }

    /// <summary>Those that were compared longest ago, whichever side began.</summary>
    private sealed class LeastRecent(Random random) : PartnerSelection(random)
    {
        public override IReadOnlyList<ComparedPeer> Choose(
            IReadOnlyCollection<ComparedPeer> peers, int count) =>
            [.. Shuffle(peers).OrderBy(peer => peer.Compared).Take(count)];
    }

    /// <summary>
    /// Those that left the fewest of their last rounds unanswered, by chance among equals. Every
    /// fifth choice is the one compared longest ago: so n peers are all asked within 5 n choices,
    /// and one that is reliable again is found.
    /// </summary>
    private sealed class MostReliable(Random random) : PartnerSelection(random)
    {
        private const int ExploredEvery = 5;
        private int _choices;

        public override IReadOnlyList<ComparedPeer> Choose(
            IReadOnlyCollection<ComparedPeer> peers, int count)
        {
            var rest = Shuffle(peers).OrderBy(peer => peer.Failures).ToList();
            var chosen = new List<ComparedPeer>(count);
            while (chosen.Count < count)
            {
                _choices = (_choices + 1) % ExploredEvery;
                var next = _choices == 0 ? rest.OrderBy(peer => peer.Compared).First() : rest[0];
                rest.Remove(next);
                chosen.Add(next);
            }

            return chosen;
        }
    }
}
