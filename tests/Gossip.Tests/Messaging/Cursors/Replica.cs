using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Messaging.Reading.Start;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Node.Topics;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Cursors;

/// <summary>One node's copy of a topic, whose order, gaps and floors a test decides.</summary>
internal sealed class Replica(IEntryStore store, TopicName topic) : ICursorCatchUp
{
    private readonly DeliveryWatermarks _watermarks = new();
    private readonly NodeFacts _facts = new();
    private readonly Dictionary<LogId, LogRecord> _logs = [];
    private long _position;

    /// <summary>The entries that the replica holds, in its order of delivery.</summary>
    public List<Entry> Order { get; } = [];

    /// <summary>The entries that arrive while a reader waits for the replica.</summary>
    public IEnumerable<Entry> Arriving { get; set; } = [];

    public int Warnings { get; private set; }

    public int OtherBranches { get; private set; }

    public Did Self { get; set; } = Some.Author(99);

    public NodeClock Clock { get; set; } = new(TimeProvider.System);

    public static async Task<Replica> OpenAsync(IEntryStore store, TopicName topic)
    {
        await store.JoinAsync(topic, null, default);
        await store.LoadAsync(topic, 1, default);
        return new(store, topic);
    }

    public LogRecord RecordOf(LogId log) => _logs.GetValueOrDefault(log) ?? new() { Log = log };

    /// <summary>Delivers entries. Slots before them become a gap; one in a gap is late.</summary>
    public Task DeliverAsync(params IEnumerable<Entry> entries)
    {
        var placements = new List<DeliveryPosition>();
        foreach (var entry in entries)
        {
            var (record, seq) = (RecordOf(entry.Dot.Log), entry.Dot.Seq);
            var last = Math.Max(seq, record.Delivered);
            placements.Add(new(entry.Dot, ++_position) { IsLate = seq < last });
            Order.Add(entry);
            _logs[record.Log] = record with
            {
                Head = last,
                Delivered = last,
                Lost = record.Lost
                    .Union(IntervalSet.UpTo(seq).Within(record.Delivered + 1, seq))
                    .Except(IntervalSet.Of(new SeqRange(seq, seq))),
            };
        }

        return CommitAsync([.. Order.TakeLast(placements.Count)], placements);
    }

    /// <summary>Gives up whole logs, as a new node does if its peers have deleted them.</summary>
    public Task LoseAsync(IEnumerable<Dot> heads)
    {
        foreach (var (log, head) in heads)
        {
            _logs[log] = new() { Log = log, Head = head, Lost = IntervalSet.UpTo(head) };
        }

        return CommitAsync([], []);
    }

    public Task TrimAsync(LogId log, long floor) => TrimAsync([new Dot(log, floor)]);

    public Task TrimAsync(IEnumerable<Dot> floors)
    {
        foreach (var (log, floor) in floors)
        {
            var record = RecordOf(log);
            _logs[log] = record with
            {
                Floor = floor,
                FloorMax = floor,
                Lost = record.Lost.Within(floor, Dot.SeqMax),
            };
        }

        Order.RemoveAll(entry => entry.Dot.Seq < _logs[entry.Dot.Log].Floor);
        return CommitAsync([], []);
    }

    Task ICursorCatchUp.WaitAsync(CancellationToken stop) => DeliverAsync(Arriving);

    void ICursorCatchUp.WarnOfRepeats() => Warnings++;

    void ICursorCatchUp.WarnOfOtherBranch() => OtherBranches++;

    public async Task<CursorReader> ReadAsync(StartAt start)
    {
        TopicRef named = topic;
        var reader = new TopicReader(new(store), _watermarks, named.Id);
        var frontiers = new TopicFrontiers(new(store), _watermarks, _facts, named.Id, Clock, Self);
        var found = await new StartFinder(named, reader, frontiers, this).FindAsync(start, default);
        return await CursorReader.OpenAsync(
            named, reader, frontiers, found, this, TimeProvider.System, default);
    }

    private async Task CommitAsync(List<Entry> entries, List<DeliveryPosition> placements)
    {
        var id = TopicId.OfPublic(topic);
        await store.CommitAsync(
            new()
            {
                Topic = id,
                Number = 0,
                Entries = [.. entries],
                Placements = [.. placements],
                Logs = [.. _logs.Values],
            },
            1, default);
        var clock = VectorClock.Of(
            _logs.Select(log => KeyValuePair.Create(log.Key, log.Value.Delivered)));
        _facts.Note(new StatusView.Delivery(id, _position, clock, [], [], [])
        {
            Missing = [.. _logs.Select(log => KeyValuePair.Create(
                log.Key, IntervalSet.UpTo(log.Value.Floor - 1).Union(log.Value.Lost)))],
        });
        _watermarks.Advance(id, _position);
    }
}
