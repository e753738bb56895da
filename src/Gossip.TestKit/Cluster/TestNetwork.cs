using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.TestKit.Cluster;

/// <summary>The addresses of a test cluster's nodes, and the partitions between them.</summary>
/// <param name="nodes">The number of nodes.</param>
/// <param name="sites">In a fleet, the names of the nodes after the hub, which is node 0.</param>
internal sealed class TestNetwork(int nodes, string[]? sites = null)
{
    private readonly MemoryNetwork _memory = new();
    private ImmutableHashSet<(int From, int To)> _cuts = [];

    public int NodeCount => nodes;

    public bool IsFleet => sites is not null;

    /// <summary>The keys of the nodes, by their indexes.</summary>
    public List<Did> Keys { get; } = [];

    /// <summary>The intervals are short so that a healed partition is repaired at once.</summary>
    public static GossipOptions ForMemory(GossipOptions options) => options with
    {
        Cluster = false,
        Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
        Times = options.Times with
        {
            RoundInterval = TimeSpan.FromMilliseconds(200),
            RedialMin = TimeSpan.FromMilliseconds(100),
            RedialMax = TimeSpan.FromMilliseconds(250),
        },
    };

    public GossipOptions OptionsOf(int node, TestClusterOptions cluster) => ForMemory(
        RoleOf(node) with
        {
            Network = "test",
            Topics = [.. cluster.Topics.Select(topic => TopicRef.Parse(topic))],
            Times = new() { AcksTimeout = Deadline.Default },
        });

    public ITransport TransportOf(int node, Did self, GossipOptions options, TimeProvider time) =>
        new MemoryTransport(_memory, NameOf(node), self, options.Times, options.Sizes, time);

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
            Cut(one, other);
        }
    }

    public void Cut(int one, int other)
    {
        _cuts = _cuts.Union([(one, other), (other, one)]);
        _memory.Cut(NameOf(one), NameOf(other));
    }

    public void Heal()
    {
        foreach (var (one, other) in _cuts)
        {
            Heal(one, other);
        }
    }

    public void Heal(int one, int other)
    {
        _cuts = _cuts.Except([(one, other), (other, one)]);
        _memory.Heal(NameOf(one), NameOf(other));
    }

    /// <summary>Returns what follows the word "node" in a message.</summary>
    public string LabelOf(int node) =>
        sites is null ? $"{node}" : $"{node} ({(node == 0 ? "the hub" : sites[node - 1])})";

    /// <summary>Returns a sentence with a leading space if the node is cut off from any.</summary>
    public string DescribePartition(int node) =>
        _cuts.Where(cut => cut.From == node).Select(cut => $"node {LabelOf(cut.To)}")
            .Order().ToArray() is [_, ..] others
            ? $" A partition separates it from {string.Join(" and ", others)}."
            : "";

    private static string NameOf(int node) => $"node{node}";

    private static string AddressOf(int node) => $"{NameOf(node)}:1";

    /// <summary>
    /// In a cluster, each node dials those before it, and all are cluster members, which consumer
    /// groups and message ids need.
    /// </summary>
    private GossipOptions RoleOf(int node) => (IsFleet, node) switch
    {
        (false, _) => new()
        {
            Listen = AddressOf(node),
            Bootstrap = [.. Enumerable.Range(0, node).Select(AddressOf)],
            Members = [.. Keys],
        },
        (true, 0) => GossipOptions.Hub with { Listen = AddressOf(0) },
        _ => GossipOptions.Site with
        {
            Listen = null,
            Bootstrap = [AddressOf(0)],
            JoinOffersFrom = [Keys[0]],
        },
    };
}
