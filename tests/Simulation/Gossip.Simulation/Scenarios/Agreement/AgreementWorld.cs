using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A cluster with one topic that node 0 has founded, and a record of what its users were told.
/// </summary>
internal sealed class AgreementWorld : IDisposable
{
    private readonly Dictionary<Did, (SimulatedNode Node, int Rotations)> _keys = [];
    private readonly Dictionary<EntryId, Entry> _written = [];

    /// <summary>For each key that a rotation made, the key with which its machine began.</summary>
    private readonly Dictionary<Did, Did> _firstKeys = [];

    public AgreementWorld(AgreementSettings settings, Mutation mutation)
    {
        Settings = settings;
        Cluster = new(new()
        {
            Nodes = settings.Nodes,
            Seed = settings.Seed,
            Mutation = mutation,
            Topics = [],
            Forgets = true,
            SegmentLength = new(settings.SegmentSlots),
            Redundancy = new(settings.HasMinimalClocks),
            DialsOf = node => Enumerable.Range(0, node),
        });
        Topic = PolicyChanges.Found(Cluster);
        Cluster.Watch.Happened += Note;
        foreach (var node in Cluster.Nodes)
        {
            node.Options = settings.Tune(node.Options, node.Number, Topic);
            _keys.Add(node.Did, (node, 0));
            node.Start();
        }

        Keepers = [.. Cluster.Nodes.Select(node => new SimulatedKeeper(Cluster, node, Topic))];
        Entities = [.. Keepers.Select(keeper => new SimulatedRegion(Cluster, keeper))];
    }

    public AgreementSettings Settings { get; }

    public Cluster Cluster { get; }

    public TopicRef Topic { get; }

    public IReadOnlyList<SimulatedKeeper> Keepers { get; }

    /// <summary>The entities of each node.</summary>
    public IReadOnlyList<SimulatedRegion> Entities { get; }

    public List<Operation> Operations { get; } = [];

    /// <summary>Every entry whose author has committed it, with its payloads.</summary>
    public IReadOnlyCollection<Entry> Written => _written.Values;

    public Dictionary<Occurrence, int> Occurred { get; } = [];

    /// <summary>Nodes whose store was replaced by an older or an empty one.</summary>
    public HashSet<SimulatedNode> Restored { get; } = [];

    /// <summary>When a node last stored anything.</summary>
    public TimeSpan LastCommit { get; private set; }

    /// <summary>Called for each call that a node answers.</summary>
    public event Action<SimulatedNode, CallId>? Answered;

    public void Count(Occurrence occurrence, int times = 1) =>
        Occurred[occurrence] = Occurred.GetValueOrDefault(occurrence) + times;

    public PolicyView? PolicyAt(SimulatedNode node) => Keepers[node.Number].Policy;

    public SimulatedNode NodeOf(Did key) => _keys[key].Node;

    /// <summary>The node's number, with a prime for each rotation that led to this key.</summary>
    public string NameOf(Did? key) => key is null
        ? "nobody"
        : _keys[key].Node.Number + new string('\'', _keys[key].Rotations);

    public bool HasRotated(SimulatedNode node) => _keys[node.Did].Rotations > 0;

    public ISigner NextKeyOf(SimulatedNode node)
    {
        var next = new SimulatedKeys(_keys.Count);
        _keys.Add(next.Self, (node, _keys[node.Did].Rotations + 1));
        _firstKeys.Add(next.Self, FirstKeyOf(node.Did));
        return next;
    }

    /// <summary>Returns a key for a machine that replaces the node's present one.</summary>
    public ISigner UnrelatedKeyFor(SimulatedNode node)
    {
        var key = new SimulatedKeys(_keys.Count);
        _keys.Add(key.Self, (node, 0));
        return key;
    }

    /// <summary>Whether the key belongs to a machine that has been replaced.</summary>
    public bool IsRetired(Did key) => FirstKeyOf(key) != FirstKeyOf(NodeOf(key).Did);

    public Entry EntryOf(EntryId id) => _written[id];

    public void Dispose() => Entities.ToList().ForEach(entities => entities.Dispose());

    private Did FirstKeyOf(Did key) => _firstKeys.GetValueOrDefault(key, key);

    private void Note(SimulatedNode node, Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist(var commit):
                LastCommit = Cluster.Time.Now;
                foreach (var entry in commit.Entries.Concat(commit.Policies))
                {
                    _written.TryAdd(entry.Id, entry);
                }

                Count(Occurrence.EntryDeliveredLate, commit.Placements.Count(p => p.IsLate));
                break;
            case Effect.Acknowledge(var call, _):
                AnswerLater(node, call);
                break;
            case Effect.Decline(var call, _, _):
                AnswerLater(node, call);
                break;
        }
    }

    /// <summary>After the node has recorded the answer, and the caller has got its call's id.
    /// </summary>
    private void AnswerLater(SimulatedNode node, CallId call) =>
        Cluster.Time.In(TimeSpan.Zero, () => Answered?.Invoke(node, call));
}
