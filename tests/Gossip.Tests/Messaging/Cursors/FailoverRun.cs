using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Cursors;

/// <summary>
/// A reader that moves between three replicas at random messages, while each replica delivers in
/// its own order, leaves gaps, fills them late and deletes old entries. A plain set of the messages
/// that the reader has passed says what it must get next. Entries depend on those of other logs,
/// and where nothing is missing, the reader's whole sequence must respect that.
/// </summary>
internal sealed class FailoverRun(int seed)
{
    private readonly Random _random = new(seed);
    private readonly TopicName _topic = new($"seed-{seed}");
    private readonly HashSet<(Dot Dot, int Index)> _passed = [];
    private readonly HashSet<Dot> _reported = [];
    private readonly Dictionary<Dot, Entry> _causes = [];
    private readonly bool _isComplete = seed % 4 == 3;
    private TestLog[] _logs = [];

    /// <summary>Returns how many messages were read.</summary>
    /// <param name="store">The store of the replica at which the reader starts.</param>
    public async Task<int> RunAsync(IEntryStore store)
    {
        _logs = [.. Enumerable.Range(1, 3).Select(author => new TestLog(_topic, (byte)author))];
        Dictionary<TestLog, long> times = [];
        foreach (var log in _logs.SelectMany(log => Enumerable.Repeat(log, 60)))
        {
            var messages = Enumerable.Repeat(new Payload("m"u8.ToArray()), _random.Next(1, 4));

            // A log whose times go back can be taken for another branch, and is then repeated.
            times[log] = times.GetValueOrDefault(log) + _random.Next(4);
            log.Add([.. messages], times[log]);
        }

        foreach (var entry in _logs.SelectMany(log => log.Range(5, 60)))
        {
            // A cause has a lower slot, so that there is no cycle.
            if (_random.Next(3) == 0)
            {
                _causes[entry.Dot] = _logs[_random.Next(3)][entry.Dot.Seq - _random.Next(1, 5)];
            }
        }

        Replica[] replicas =
        [
            await Replica.OpenAsync(store, _topic),
            await Replica.OpenAsync(new MemoryStore(), _topic),
            await Replica.OpenAsync(new MemoryStore(), _topic),
        ];
        for (var i = 0; i < 12; i++)
        {
            await ChangeAsync(replicas[0], mayDelete: false);
        }

        var cursor = (await replicas[0].ReadAsync(ChooseStart(replicas[0].Order))).Cursor;

        // The reader has not asked for what was gone before its start.
        _reported.UnionWith(_logs.SelectMany(log => GapsOf(replicas[0], log), (_, e) => e.Dot));
        var before = _passed.Count;
        for (var i = 0; i < 25; i++)
        {
            var replica = replicas[_random.Next(3)];
            for (var k = _random.Next(4); k > 0; k--)
            {
                await ChangeAsync(replica, mayDelete: true);
            }

            cursor = await ReadAsync(replica, cursor) ?? cursor;
        }

        return _passed.Count - before;
    }

    private static IEnumerable<(Dot Dot, int Index)> MessagesOf(IEnumerable<Entry> entries) =>
        entries.SelectMany(e => Enumerable.Range(0, e.PayloadCount).Select(i => (e.Dot, i)));

    private static IEnumerable<Entry> GapsOf(Replica replica, TestLog log) =>
        replica.RecordOf(log.Id).Lost.SelectMany(gap => log.Range(gap.First, gap.Last));

    private StartAt ChooseStart(List<Entry> order)
    {
        var (time, count) = (_random.Next(110), _random.Next(40));
        var (start, passed) = _random.Next(4) switch
        {
            0 => (StartAt.Beginning, []),
            1 => (StartAt.Now, MessagesOf(order)),
            2 => (StartAt.Last(count), MessagesOf(order).SkipLast(count)),
            _ => (StartAt.Time(DateTimeOffset.FromUnixTimeMilliseconds(time)), MessagesOf(
                order.OrderBy(e => e.Dot.Seq).GroupBy(e => e.Dot.Log)
                    .SelectMany(log => log.TakeWhile(e => e.Header.Time < time)))),
        };
        _passed.UnionWith(passed);
        return start;
    }

    private Task ChangeAsync(Replica replica, bool mayDelete)
    {
        var log = _logs[_random.Next(3)];
        var record = replica.RecordOf(log.Id);
        var next = record.Delivered + 1;
        return _random.Next(10) switch
        {
            0 when mayDelete && !_isComplete && record.Floor < next =>
                replica.TrimAsync(log.Id, _random.NextInt64(record.Floor, next) + 1),
            1 or 2 when !record.Lost.IsEmpty =>
                DeliverAsync(replica, log[record.Lost[_random.Next(record.Lost.Count)].Last]),
            3 or 4 when next > 1 && !_isComplete =>
                DeliverAsync(replica, log[next + _random.Next(1, 3)]),
            _ => DeliverAsync(replica, log.Range(next, next + _random.Next(3))),
        };
    }

    /// <summary>Delivers each entry after its cause, unless that lies in a gap.</summary>
    private Task DeliverAsync(Replica replica, params IEnumerable<Entry> entries)
    {
        var delivered = _logs.ToDictionary(log => log.Id, l => replica.RecordOf(l.Id).Delivered);
        List<Entry> order = [];
        Add(entries);
        return replica.DeliverAsync(order);

        void Add(IEnumerable<Entry> more)
        {
            foreach (var entry in more)
            {
                var (id, seq) = entry.Dot;
                var isLate = seq <= delivered[id];
                delivered[id] = Math.Max(seq, delivered[id]);
                if (!isLate && _causes.GetValueOrDefault(entry.Dot) is { Dot: var cause })
                {
                    Add(_logs.Single(log => log.Id == cause.Log)
                        .Range(delivered[cause.Log] + 1, cause.Seq));
                }

                order.Add(entry);
            }
        }
    }

    /// <summary>Reads some messages, and returns the cursor of the last.</summary>
    private async Task<string?> ReadAsync(Replica replica, string cursor)
    {
        var wanted = _random.Next(1, 15);
        var expected = MessagesOf(replica.Order).Except(_passed).Take(wanted).ToList();
        var deleted = Deleted(replica);
        var reader = await replica.ReadAsync(StartAt.After(cursor));
        var read = new List<(Dot Dot, int Index, ReadMark Mark)>();
        var missed = 0L;
        while (read.Count < wanted
            && await reader.ReadAsync(_random.Next(1, 6), default) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                missed += entry.Missed?.Count ?? 0;
                var mark = reader.Begin(entry);
                read.AddRange(MessagesOf([entry.Entry]).Skip(reader.FirstIndexOf(entry))
                    .Select(message => (message.Dot, message.Index, mark)));
            }
        }

        Assert.True(
            expected.SequenceEqual(read.Take(wanted).Select(m => (m.Dot, m.Index))),
            $"seed {seed}: expected {string.Join(' ', expected)}, read {string.Join(' ', read)}");
        if (expected.Count == 0)
        {
            return null;
        }

        var news = deleted.Except(_reported).Count();
        Assert.True(news == missed, $"seed {seed}: {missed} were reported missed, not {news}");
        _reported.UnionWith(deleted);
        foreach (var (dot, index, _) in read.Take(wanted))
        {
            Assert.True(
                !_isComplete || !_causes.TryGetValue(dot, out var cause)
                    || _passed.IsSupersetOf(MessagesOf([cause])),
                $"seed {seed}: {dot} was read before its cause");
            _passed.Add((dot, index));
        }

        // The reader has gone further, and has computed a later cursor first.
        Assert.NotEmpty(reader.Cursor);
        var last = read[expected.Count - 1];
        return last.Mark.CursorAfter(last.Index);
    }

    /// <summary>The slots after the reader's last of each log that a replica has deleted, or has
    /// given up.</summary>
    private List<Dot> Deleted(Replica replica) =>
    [
        .. from log in _logs
           let oldest = replica.Order.Where(e => e.Dot.Log == log.Id)
               .Min(e => (long?)e.Dot.Seq) ?? replica.RecordOf(log.Id).Delivered + 1
           let messages = MessagesOf(log.Range(1, oldest - 1).Concat(GapsOf(replica, log)))
           let last = _passed.Where(m => m.Dot.Log == log.Id)
               .Max(m => ((long, int)?)(m.Dot.Seq, m.Index))
           from dot in messages.Where(m => last?.CompareTo((m.Dot.Seq, m.Index)) is null or < 0)
               .Select(m => m.Dot).Distinct()
           select dot,
    ];
}
