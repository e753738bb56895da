using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.TestKit.Cluster;

/// <summary>The addresses of a test cluster's nodes, and the partitions between them.</summary>
internal sealed class TestNetwork(int nodes)
{
    private readonly MemoryNetwork _memory = new();
    private ImmutableHashSet<(int From, int To)> _cuts = [];

    /// <summary>All nodes are cluster members, which consumer groups and message ids need.
    /// </summary>
    public List<Did> Members { get; } = [];

    /// <summary>
    /// Each node dials those before it. The intervals are short so that a healed partition is
    /// repaired at once.
    /// </summary>
    public GossipOptions OptionsOf(int node, TestClusterOptions cluster) => new()
    {
        Network = "test",
        Listen = AddressOf(node),
        Bootstrap = [.. Enumerable.Range(0, node).Select(AddressOf)],
        Topics = [.. cluster.Topics.Select(topic => TopicRef.Parse(topic))],
        Cluster = false,
        Members = [.. Members],
        Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
        Times = new()
        {
            RoundInterval = TimeSpan.FromMilliseconds(200),
            RedialMin = TimeSpan.FromMilliseconds(100),
            RedialMax = TimeSpan.FromMilliseconds(250),
            AcksTimeout = Deadline.Default,
        },
    };

    public ITransport TransportOf(int node, Did self, GossipOptions options) => new MemoryTransport(
        _memory, NameOf(node), self, options.Times, options.Sizes, TimeProvider.System);

    public void Partition(int[] side)
    {
        var others = Enumerable.Range(0, nodes).Except(side).ToArray();
        if (side.Length == 0 || others.Length == 0 || side.Any(node => node < 0 || node >= nodes))
        {
            throw new ArgumentException(
                $"Name some, but not all, of the nodes 0 to {nodes - 1}.", nameof(side));
        }

        foreach (var (one, other) in side.SelectMany(_ => others, (one, other) => (one, other)))
        {
            _cuts = _cuts.Union([(one, other), (other, one)]);
            _memory.Cut(NameOf(one), NameOf(other));
        }
    }

    public void Heal()
    {
        foreach (var (one, other) in Interlocked.Exchange(ref _cuts, []))
        {
            _memory.Heal(NameOf(one), NameOf(other));
        }
    }

    /// <summary>Returns a sentence with a leading space if the node is cut off from any.</summary>
    public string DescribePartition(int node) =>
        _cuts.Where(cut => cut.From == node).Select(cut => $"node {cut.To}").Order().ToArray()
            is [_, ..] others
            ? $" A partition separates it from {string.Join(" and ", others)}."
            : "";

    private static string NameOf(int node) => $"node{node}";

    private static string AddressOf(int node) => $"{NameOf(node)}:1";
}
