using System.Collections.Immutable;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins every kind of cursor, with and without the anchors of its branches.</summary>
public sealed class ReleasedCursorFormatTests() : ReleasedFormat("cursors")
{
    private const long Time = 2_208_988_800_000;

    private static readonly TopicId Topic = TopicRef.Public(new("orders")).Id;

    private static readonly ImmutableArray<LogHead> OldHeads =
        [new(LogOf(8), seq: 20, Time - 9000), new(LogOf(9), seq: 30, Time - 8000)];

    private static readonly CursorContent.Portable Plain = new(
        MessageFrontier.Of(
            RangeOf(1, 1, 10), RangeOf(2, 1, 20), RangeOf(3, 1, 30),
            new MessageRange(LogOf(4), From: new(1, 0), To: new(40, 2))),
        MessageFrontier.Of(RangeOf(5, 1, 50)));

    private static readonly CursorContent.Portable Anchored = Plain with
    {
        Anchors = Plain.Anchors
            .Add(LogOf(1), new(10, Time, 0xfedcba98))
            .Add(LogOf(2), new(20, Time - 1000, Check: null) { IsAssumed = true })
            .Add(LogOf(4), new(40, Time - 2000, 7) { WasAhead = true }),
    };

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var place = new CursorContent.Local("store", new(Position: 300, Messages: 2));
        var anchoredPlace = place with { Anchor = new(Position: 299, Check: 0x01020304) };
        var old = new FoldedLogs(Fold(
            Time, MessageFrontier.Of(RangeOf(8, 1, 20), RangeOf(9, 6, 25)),
            MessageFrontier.Of(RangeOf(9, 1, 5))));
        (string Name, CursorContent Cursor)[] samples =
        [
            ("portable", Plain),
            ("portable with anchors", Anchored),
            ("local", place),
            ("local with an anchor", anchoredPlace),
            ("folded", new CursorContent.Folded(Plain, old, place, IsPartial: true)),
            ("folded with anchors", new CursorContent.Folded(Anchored, old, anchoredPlace, false)),
            ("placed", new CursorContent.Placed(Plain, place, Node: 0xabcdef)),
        ];
        return Task.FromResult(
            Array.ConvertAll(samples, sample => Write(sample.Cursor) with { Name = sample.Name }));
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded) =>
        Task.FromResult(Write(CursorFormat.Decode(Topic, recorded.Text!)));

    private static RecordedMessage Write(CursorContent cursor) => new()
    {
        Text = cursor switch
        {
            CursorContent.Portable portable => CursorFormat.TryEncode(Topic, portable),
            CursorContent.Local local => CursorFormat.Encode(Topic, local),
            CursorContent.Placed placed => CursorFormat.TryEncodePlaced(Topic, placed),
            CursorContent.Folded(var named, var old, var place, var isPartial) =>
                CursorFormat.TryEncodeFolded(Topic, named, Refold(old), place, isPartial),
            _ => throw new ArgumentOutOfRangeException(nameof(cursor)),
        },
    };

    private static byte[] Refold(FoldedLogs old)
    {
        var unfolded = old.Unfold(OldHeads);
        Assert.Equal(0, unfolded.Unproven);
        return Fold(old.Time, unfolded.Seen, unfolded.Reported);
    }

    private static byte[] Fold(long time, MessageFrontier seen, MessageFrontier reported) =>
        FoldedLogs.TryEncode(OldHeads, time, seen, reported)!;

    private static LogKey LogOf(uint number) => new(High: 0x0123456789abcd00UL + number, number);

    private static MessageRange RangeOf(uint log, long first, long last) =>
        MessageRange.Of(LogOf(log), new SeqRange(first, last));
}
