using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>Compares frontiers with plain sets of messages, and checks their encoding.</summary>
public sealed class MessageFrontierTests
{
    private const int Entries = 6;
    private const int Messages = 3;

    private static readonly LogKey[] Logs =
        [new(1, 2), new(1, 3), new(1, uint.MaxValue), new(6, 2), new(ulong.MaxValue, 0)];

    private static readonly (LogKey Log, MessageSlot Slot, ulong Bucket)[] Everything =
    [
        .. from log in Logs
           from number in Enumerable.Range(0, Entries * Messages)
           from bucket in new[] { 1UL, 2UL, 1UL << 63 }
           select (log, SlotOf(number), bucket),
    ];

    [Fact]
    [Slow]
    public void Operations_agree_with_those_of_plain_sets()
    {
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            var (ranges, others) = (Draw(random), Draw(random));
            var (one, other) = (MessageFrontier.Of(ranges), MessageFrontier.Of(others));
            Assert.Equal(Plain(ranges), Plain(one));
            Assert.Equal(Plain(ranges.Concat(others)), Plain(one.Union(other)));
            Assert.Equal(Plain(ranges).Except(Plain(others)), Plain(one.Except(other)));
            Assert.Equal(Plain(ranges).Intersect(Plain(others)), Plain(one.Intersect(other)));
            Assert.Equal(one.Union(other), other.Union(one));
            Assert.Equal(Plain(one), Plain(one.SharedWith(other)));
            var changed = one.LogsThatDifferFrom(other);
            Assert.Equal(
                Logs.Where(log => one.Find(log) != other.Find(log)),
                changed.Logs.Select(log => log.Log));
            Assert.Equal(other, one.WithoutLogsOf(changed).Union(other.InLogsOf(changed)));
            Assert.Equal(
                Plain(one).Where(m => !(m.Item2 < other.Find(m.Item1)?.Steps[^1].From)),
                Plain(one.Beyond(other)));
            Assert.Same(one, one.Union(one.Intersect(other)));
            Assert.Equal(one, FrontierFormat.Decode(FrontierFormat.Encode(one)));
        }
    }

    [Fact]
    public void Consecutive_messages_form_one_range_and_a_gap_stays_outside()
    {
        var seen = Enumerable.Range(0, Entries * Messages).Select(SlotOf).Where(s => s.Seq != 3)
            .Aggregate(
                MessageFrontier.Empty,
                (all, slot) => all.Add(MessageRange.Of(Logs[0], slot, Messages)));

        Assert.Equal([new(1, 2), new SeqRange(4, 6)], seen.Ranges.Select(r => r.Entries));
        Assert.Equal(5, seen.CountEntries());
        Assert.False(seen.Contains(Logs[0], new(3, 0)));
        Assert.Single(seen.Add(MessageRange.Of(Logs[0], new SeqRange(3, 3))).Ranges);
    }

    [Fact]
    public void Two_hundred_logs_fit_into_four_kilobytes_and_truncation_keeps_the_longest()
    {
        var seen = MessageFrontier.Of(Enumerable.Range(1, 200)
            .Select(i => MessageRange.Of(new((ulong)i, 0), new SeqRange(1, 1_000_000 + i))));

        Assert.Equal(200 * 19, FrontierFormat.Encode(seen).Length);
        Assert.Equal(
            [199UL, 200UL], FrontierFormat.Truncate(seen, 50).Logs.Select(log => log.Log.High));
    }

    [Fact]
    public void Damaged_bytes_are_refused_or_are_the_encoding_of_another_set()
    {
        var (random, refused) = (new Random(2), 0);
        for (var i = 0; i < 500; i++)
        {
            var bytes = FrontierFormat.Encode(MessageFrontier.Of(
                Draw(random).Append(MessageRange.Of(Logs[0], new SeqRange(9, Dot.SeqMax)))));
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            try
            {
                var ranges = FrontierFormat.Decode(bytes).Ranges;
                Assert.Equal(bytes, FrontierFormat.Encode(MessageFrontier.Of(ranges)));
            }
            catch (FormatException)
            {
                refused++;
            }
        }

        Assert.InRange(refused, 50, 450);
    }

    private static MessageSlot SlotOf(int number) =>
        new(1 + (number / Messages), number % Messages);

    private static MessageRange[] Draw(Random random) =>
    [
        .. Enumerable.Range(0, random.Next(12)).Select(_ => new MessageRange(
            Logs[random.Next(Logs.Length)],
            SlotOf(random.Next(Entries * Messages)),
            SlotOf(random.Next((Entries * Messages) + 1)),
            random.Next(3) == 0 ? MessageRange.AllBuckets : (ulong)random.Next(4))),
    ];

    private static IEnumerable<(LogKey, MessageSlot, ulong)> Plain(MessageFrontier frontier) =>
        Everything.Where(m => frontier.Contains(m.Log, m.Slot, m.Bucket));

    private static IEnumerable<(LogKey, MessageSlot, ulong)> Plain(
        IEnumerable<MessageRange> ranges) => Everything.Where(m => ranges.Any(r =>
            r.Log == m.Log && r.From <= m.Slot && m.Slot < r.To && (r.Buckets & m.Bucket) != 0));
}
