using Gossip.Actors.Protocol;
using Gossip.TestKit.Contracts;

namespace Gossip.NodeSimulation.Tests;

/// <summary>Makes the commits that a node could make from a state that may be outdated.</summary>
internal sealed class RandomCommits
{
    public const int Authors = 3;

    public static readonly TopicRef Topic = TopicRef.Parse("orders");

    private readonly Dice _dice;

    /// <summary>The two branches of each log, which differ from a random slot on.</summary>
    private readonly List<(TestLog Main, TestLog Fork)> _logs = [];

    public RandomCommits(int seed)
    {
        _dice = new(seed, "commits");
        for (var incarnation = 1UL; incarnation <= 4; incarnation++)
        {
            for (var author = 0; author < Authors; author++)
            {
                var fork = Create(author, incarnation, _dice.Next(2, 30));
                _logs.Add((Create(author, incarnation, long.MaxValue), fork));
            }
        }
    }

    public static Did AuthorOf(int node) => new TestLog(Topic.Name, (byte)node).Id.Author;

    /// <summary>Brings a log close to the end of its first segment.</summary>
    public TopicCommit CreateFirst() => _logs[0].Main.Append(1, Header.FullClockEvery - 8, 1);

    public TopicCommit Create(int node, TopicRecord state)
    {
        var commit = _logs[0].Main.Batch() with { Arrived = _dice.Next(1, 9000) };
        var open = _logs.Where(log => RecordOf(log.Main, state).ClosedAt is null).Take(4);
        foreach (var (main, fork) in _dice.PickSeveral(open, _dice.Pick(1, 1, 2)))
        {
            var record = RecordOf(main, state);
            var islands = state.Islands.Where(island => island.Dot.Log == main.Id)
                .Select(island => island.Dot.Seq).ToHashSet();

            // A node that has filled a gap need not have known the entries above it.
            while (islands.Contains(record.Head + 1))
            {
                record = record with { Head = record.Head + 1, HeadId = main[record.Head + 1].Id };
            }

            var above = islands.Order().FirstOrDefault(seq => seq > record.Head);
            commit = _dice.Next(40) switch
            {
                < 6 when record.Delivered > record.Floor => Trim(commit, record),
                6 when record.Delivered > record.Floor => Close(commit, main, record),
                < 14 when record.Lost.Last >= record.Floor => AddLate(commit, main, record),
                < 20 when above > 0 => Lose(commit, main, record, above),
                _ => Append(commit, _dice.Chance(0.1) ? fork : main, record, islands),
            };
        }

        var placements =
            commit.Placements.Select((p, i) => p with { Position = state.Position + i + 1 });
        var isOwn = commit.Entries.Length == commit.Placements.Length
            && commit.Entries.All(entry => entry.Header.Log.Author == AuthorOf(node));
        return commit with
        {
            Placements = [.. placements],
            IsOwn = isOwn,
            Keys = [.. commit.Entries.Where(_ => isOwn && _dice.Chance(0.5)).Select(CreateKey)],
        };
    }

    private static LogRecord RecordOf(TestLog log, TopicRecord state) =>
        state.Logs.FirstOrDefault(record => record.Log == log.Id) ?? log.Record(0);

    private static TestLog Create(int author, ulong incarnation, long fork)
    {
        var log = new TestLog(Topic.Name, (byte)author, incarnation);
        for (var seq = 1; seq < Header.FullClockEvery + 200; seq++)
        {
            var data = new byte[(seq % 5) + (seq < fork ? 1 : 9)];
            var named = new Payload(data, [new(Payload.MessageIdHeader, $"id {seq % 7}")]);

            // Times also fall, so that the oldest entry need not be the first.
            log.Add(seq % 3 == 0 ? [new(data), named] : [new(data)], 1000 + (seq * 7919 % 5000));
        }

        return log;
    }

    private static TopicCommit Revise(TopicCommit commit, LogRecord record) =>
        commit with { Logs = [.. commit.Logs, record], Revised = [.. commit.Revised, record.Log] };

    private static TopicCommit Lose(
        TopicCommit commit, TestLog log, LogRecord record, long above) =>
        Revise(commit, record with
        {
            Lost = record.Lost.Add(new(record.Head + 1, above - 1)),
            Head = above,
            HeadId = log[above].Id,
        });

    private static TopicCommit AddLate(TopicCommit commit, TestLog log, LogRecord record)
    {
        var seq = record.Lost.Last;
        var found = record with { Lost = record.Lost.Within(1, seq - 1) };
        return Revise(commit, found) with
        {
            Entries = [.. commit.Entries, log[seq]],
            Placements = seq > record.Delivered
                ? commit.Placements
                : [.. commit.Placements, new(log[seq].Dot, 0) { IsLate = true }],
        };
    }

    private TopicCommit Trim(TopicCommit commit, LogRecord record)
    {
        var floor = _dice.NextInt64(record.Floor, record.Delivered) + 1;
        var lost = record.Lost.Within(floor, Dot.SeqMax);
        return commit with
        {
            Logs = [.. commit.Logs, record with { Floor = floor, FloorMax = floor, Lost = lost }],
            Floors = [.. commit.Floors, new(record.Log, floor)],
        };
    }

    private static TopicCommit Close(TopicCommit commit, TestLog log, LogRecord record) =>
        Revise(commit, record with
        {
            Head = record.Delivered - 1,
            HeadId = log[record.Delivered - 1].Id,
            Delivered = record.Delivered - 1,
            DeliveredId = log[record.Delivered - 1].Id,
            Closure = log.ClosedAt(record.Delivered),
        });

    /// <summary>Adds entries, sometimes above a gap, and delivers some of what is then held.
    /// </summary>
    private TopicCommit Append(
        TopicCommit commit, TestLog log, LogRecord record, HashSet<long> held)
    {
        var first = record.Head + _dice.Pick(1, 1, 1, 1, 3);
        var entries = log.Range(first, first + _dice.Next(3))
            .Where(entry => held.Add(entry.Header.Seq)).ToList();
        var head = record.Head;
        while (held.Contains(head + 1))
        {
            head++;
        }

        var placed = log.Range(record.Delivered + 1, head - _dice.Pick(0, 0, 0, 1))
            .Where(entry => !record.Lost.Contains(entry.Header.Seq)).ToList();
        var now = log.Record(head, placed is [.., var last] ? last.Header.Seq : record.Delivered);
        return commit with
        {
            Entries = [.. commit.Entries, .. entries],
            Placements =
                [.. commit.Placements, .. placed.Select(e => new DeliveryPosition(e.Dot, 0))],
            Logs =
            [
                .. commit.Logs,
                now with
                {
                    Floor = record.Floor,
                    FloorMax = record.FloorMax,
                    Lost = record.Lost,
                    ImpliedAt = _dice.Pick(0, now.Delivered),
                },
            ],
        };
    }

    private PublishKeyRecord CreateKey(Entry entry) => new(
        new($"key {_dice.Next(8)}"),
        new(entry.Id, entry.Dot, 0, entry.PayloadCount, 0)
        {
            Content = _dice.Chance(0.5) ? entry.Id.Hash : null,
        });
}
