using Gossip.Actors.Protocol;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Records what each node had seen when it wrote, and checks the promises of latest values against
/// that. Each write has its number as its content. Nothing but agreement is promised for a key of
/// which a fork or a revocation has withdrawn a write.
/// </summary>
internal sealed class LatestLedger(Cluster cluster, TopicRef topic)
{
    /// <summary>For each write, those of its key that its node had seen.</summary>
    private readonly List<int[]> _earlier = [];
    private readonly SortedDictionary<int, KeyedWrite> _stored = [];
    private readonly Knowledge[] _nodes = [.. cluster.Nodes.Select(_ => new Knowledge())];

    public int Writes => _stored.Count;

    /// <summary>Returns the number of a write that a node is about to make.</summary>
    public int Announce(SimulatedLatest writer, string key)
    {
        _earlier.Add([.. _nodes[writer.Node.Number].Seen.Where(n => _stored[n].Key == key)]);
        return _earlier.Count - 1;
    }

    /// <summary>Checks that no value is back after this node has applied its deletion.</summary>
    public void Observe(SimulatedLatest member)
    {
        var known = _nodes[member.Node.Number];
        var delivered = Done(member.Node.Disk.Store.ReadDeliveredAsync(
            topic.Id, known.Position, int.MaxValue, int.MaxValue, default));
        known.Position = member.Delivery.Position;
        var winners = member.Winners.ToArray();
        foreach (var write in delivered.SelectMany(d => SimulatedLatest.WritesIn(d.Entry))
            .Concat(winners).Where(write => known.Seen.Add(NumberOf(write))))
        {
            _stored[NumberOf(write)] = write;
            known.Deleted.UnionWith(IsLasting(write) ? [] : _earlier[NumberOf(write)]);
        }

        foreach (var value in winners.Where(write => !write.IsDeletion))
        {
            Broken.Unless(
                !known.Deleted.Contains(NumberOf(value)) || IsDisputed(value.Key),
                $"node {member.Node.Number} has the deleted value {value.Dot} of '{value.Key}'");
        }
    }

    /// <summary>Checks that the final state has lost no write that had to win.</summary>
    public void CheckOutcome(IEnumerable<KeyedWrite> winners, bool areClocksClose)
    {
        var values = winners.Where(IsLasting).ToDictionary(write => write.Key);
        foreach (var writes in _stored.Values.GroupBy(w => w.Key).Where(w => !IsDisputed(w.Key)))
        {
            var highest = writes.Aggregate((one, other) => one.Beats(other) ? one : other);
            var last = writes.SingleOrDefault(
                write => _earlier[NumberOf(write)].Length == writes.Count() - 1);
            var actual = values.GetValueOrDefault(writes.Key);
            Broken.Unless(
                !IsLasting(highest) || actual?.IsSame(highest) == true,
                $"'{writes.Key}' lost {highest.Dot}, which has the highest version");
            Broken.Unless(
                last is null || !areClocksClose || (actual?.IsSame(last) ?? !IsLasting(last)),
                $"'{writes.Key}' lost {last?.Dot}, whose node had seen all other writes");
        }
    }

    public static bool IsLasting(KeyedWrite write) => !write.IsDeletion && !write.CanExpire;

    private static int NumberOf(KeyedWrite write) => BitConverter.ToInt32(write.Content.Data.Span);

    private bool IsDisputed(string key) => _stored.Values.Any(write => write.Key == key
        && cluster.Nodes.Any(node => write.Dot.Seq
            >= node.Record.Deliveries.GetValueOrDefault(topic.Id)?.EndOf(write.Dot.Log)));

    private sealed class Knowledge
    {
        public long Position { get; set; }

        public SortedSet<int> Seen { get; } = [];

        public HashSet<int> Deleted { get; } = [];
    }
}
