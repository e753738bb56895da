using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Latest.Rules;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The latest values of one simulated node. The library's own code reads the store, applies the
/// rules and deletes entries. This class replaces only its timers and its publisher.
/// </summary>
internal sealed class SimulatedLatest(Cluster cluster, SimulatedNode node, TopicRef topic)
{
    public static readonly TimeSpan KeepDeletions = TimeSpan.FromSeconds(1);

    /// <summary>Small, so that crashes and partitions interrupt snapshots.</summary>
    private const int PartBytes = 256;

    private readonly LatestMarks _marks = new(node.Disk.Store, topic.Id);
    private readonly Queue<Payload> _unwritten = [];
    private readonly TimeSpan _grace = cluster.Draw.Around(TimeSpan.FromSeconds(0.5));
    private LatestReader _reader = null!;
    private long _generation;

    public SimulatedNode Node => node;

    public required TimeSpan ClockError { get; set; }

    public LatestState State => _reader.State;

    public StatusView.Delivery Delivery => node.Record.Deliveries[topic.Id];

    public bool MayWrite => Policy?.MayWrite == true;

    public bool IsWritingSnapshot => _unwritten.Count > 0;

    public int SnapshotsBegun { get; private set; }

    public IEnumerable<KeyedWrite> Winners => cluster.Mutation is NothingIsVoid
        ? WinnersWithoutVoiding()
        : _reader.Table.Winners;

    private PolicyView? Policy => node.Record.Policies.GetValueOrDefault(topic.Id);

    private long Now => cluster.Epoch + (long)(cluster.Time.Now + ClockError).TotalMilliseconds;

    private DeletionHorizon Horizon => new(new(new(TimeSpan.MaxValue, Now)), KeepDeletions);

    public static IEnumerable<KeyedWrite> WritesIn(Entry entry) => entry.Payloads
        .Select((payload, index) => KeyedWrite.Read(payload, entry.Dot, index))
        .OfType<KeyedWrite>();

    public static string Show(IEnumerable<KeyedWrite> writes) => string.Join(
        ", ", writes.Select(w => $"{w.Key}: {w.Dot}.{w.Index}").Order(StringComparer.Ordinal));

    public void OptIn()
    {
        Done(_marks.WriteOptionsAsync(new()));
        Done(node.Disk.Store.WriteReaderAsync(topic.Id, new(LatestHolds.Name, 0), default));
    }

    /// <summary>Applies new entries, releases covered ones, and continues a snapshot.</summary>
    public void Step()
    {
        if (_generation != node.Generation)
        {
            _generation = node.Generation;
            _unwritten.Clear();
            _reader = Load(Done(_marks.ReadSnapshotsAsync()));
        }

        Done(_reader.ReadAsync(Delivery, Policy, removals: 0, default));
        if (cluster.Mutation is WithdrawnSnapshotDropped && State.UsesWithdrawn)
        {
            _reader = Load([]);
        }

        _reader.Release.Advance(cluster.Time.Now);
        Done(_marks.WriteSnapshotsAsync(_reader.Release.ReliedOn));
        node.Holds.Latest.Release(topic.Id, _reader.Release.Released, new(TimeSpan.Zero, 0));
        node.Tell(new Signal.CompactionWanted(topic.Id));
        if (_unwritten.TryDequeue(out var part))
        {
            node.Publish(topic.Id, null, [part]);
        }
        else if (State.IsSnapshotDue(Horizon))
        {
            BeginSnapshot();
        }
    }

    /// <summary>Returns the winners that this node would have after a restart.</summary>
    public IEnumerable<KeyedWrite> Recompute() => Load([.. _reader.Release.ReliedOn]).Table.Winners;

    public void BeginSnapshot()
    {
        var acceptsGap = cluster.Mutation is SnapshotOverGap;
        if (MayWrite && !IsWritingSnapshot && State.DraftSnapshot(Horizon, acceptsGap) is { } draft)
        {
            SnapshotsBegun++;
            SnapshotPart.Split(draft, cluster.Draw.Number(), PartBytes).Parts
                .ToList().ForEach(_unwritten.Enqueue);
        }
    }

    public void Write(string key, int number, bool isDeletion, TimeSpan? timeToLive)
    {
        List<KeyValuePair<string, string>> headers =
        [
            new(LatestHeaders.Key, key),
            new(LatestHeaders.Version, $"{_reader.Table.NextVersion(key, Now * 1000)}"),
        ];
        if (isDeletion)
        {
            headers.Add(new(LatestHeaders.Deleted, "true"));
        }
        else if (timeToLive is { } life)
        {
            headers.Add(new(MessageExpiry.Header, $"{Now + (long)life.TotalMilliseconds}"));
        }

        node.Publish(topic.Id, null, [new Payload(BitConverter.GetBytes(number), [.. headers])]);
    }

    private LatestReader Load(SnapshotPlace[] reliedOn)
    {
        var reader = new LatestReader(
            node.Disk.Store, topic.Id, new(_grace, reliedOn), () => cluster.Time.Now);
        Done(reader.ReadAsync(Delivery, Policy, removals: 0, default));
        return reader;
    }

    private IReadOnlyCollection<KeyedWrite> WinnersWithoutVoiding()
    {
        var table = new LatestTable();
        table.ReplaceAll(node.Delivered(topic).SelectMany(WritesIn)
            .Concat(State.Counting.SelectMany(snapshot => snapshot.Writes)));
        return table.Winners;
    }
}
