using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Wire;
using Gossip.Fuzz.Inputs;
using Gossip.Fuzz.Loops;

namespace Gossip.Fuzz.Targets;

/// <summary>
/// A reader's cursor. An input is its kind and its content, to which the checksum is added, because
/// anybody can compute one. After a kind of 0 comes the text itself.
/// </summary>
internal sealed class CursorTarget : Target
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    private static readonly ImmutableArray<LogHead> Heads =
        [.. Enumerable.Range(0, 20).Select(i => new LogHead(new((ulong)i, 0), 5000, i))];

    public override string Name => "cursor";

    public override int BytesMax => CursorFormat.LengthMax + 16;

    /// <summary>
    /// A step of two bytes becomes one of 24, and a log of 17 bytes an array. The old logs of a
    /// folded cursor are compressed, so they have a fixed limit.
    /// </summary>
    public override long Allowance(byte[] input) =>
        input is [3 or 0, ..] or [5, 3, ..] ? 2 * 1024 * 1024 : (30L * input.Length) + (64 * 1024);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var text = random.Next(4) == 0
                ? CursorFormat.Encode(Topic, new("store", new(random.Next(), random.Next(9))))
                : random.Next(2) == 0 ? DrawFolded(random)
                : random.Next(4) == 0 ? DrawPlaced(random)
                : CursorFormat.TryEncode(Topic, DrawPortable(random))!;
            var bytes = Base64Url.DecodeFromChars(text);
            yield return random.Next(4) == 0
                ? [0, .. Encoding.UTF8.GetBytes(text)]
                : [bytes[0], .. bytes[9..^4]];
        }
    }

    public override byte[] Mutate(byte[] input, byte[] other, Random random) =>
        Havoc.Mutate(input, other, random);

    public override Func<object?> Decoding(byte[] input)
    {
        var text = input switch
        {
            [] => "",
            [0, .. var rest] => Encoding.UTF8.GetString(rest),
            [var kind, .. var content] => CursorFormat.Seal(kind, Topic, content),
        };
        return () =>
        {
            try
            {
                var cursor = CursorFormat.Decode(Topic, text);
                return cursor is CursorContent.Folded folded
                    ? CursorFormat.Unfold(folded.Old, Heads[1..])
                    : cursor;
            }
            catch (GossipException e) when (e.Code == "cursor-invalid")
            {
                return null;
            }
        };
    }

    public override string Judge(byte[] input, object? result) => result switch
    {
        null => "refused",
        CursorContent.Local { Offset: { Position: >= 0, Messages: >= 0 } } => "a position",
        CursorContent.Placed cursor
            when CursorFormat.TryEncodePlaced(Topic, cursor) is { } text
                && CursorFormat.Decode(Topic, text) == cursor => "a cursor with a place",
        FoldedLogs.Unfolded(var seen, _, var unproven)
            when FrontierFormat.Decode(FrontierFormat.Encode(seen)).Equals(seen) =>
            unproven == 0 ? "known old logs" : "unknown old logs",
        CursorContent.Portable cursor
            when CursorFormat.TryEncode(Topic, cursor) is { } text
                && CursorFormat.Decode(Topic, text) == cursor
                && cursor.Reported.Beyond(cursor.Seen).CountEntries() >= 0
                && cursor.Seen.CountEntries() >= 0 =>
            $"a cursor with {Math.Min(cursor.Seen.LogCount, 3)} logs",
        _ => throw new BrokenPromiseException("a cursor changes when it is written again"),
    };

    private static string DrawPlaced(Random random) => CursorFormat.TryEncodePlaced(
        Topic, new(new(Draw(random), Draw(random)), new("store", default), 7))!;

    private static string DrawFolded(Random random) => CursorFormat.TryEncodeFolded(
        Topic, DrawPortable(random),
        FoldedLogs.TryEncode(Heads, 20, Draw(random), Draw(random))!, new("store", default),
        isPartial: false)!;

    private static CursorContent.Portable DrawPortable(Random random)
    {
        var seen = Draw(random);
        return new(seen, Draw(random))
        {
            Anchors = seen.Logs.Where(_ => random.Next(2) == 0).ToImmutableDictionary(
                log => log.Log, log => new LogAnchor(log.LastSeq, random.Next(), Check: 7)),
        };
    }

    private static MessageFrontier Draw(Random random) => MessageFrontier.Of(
        Enumerable.Range(0, random.Next(6)).Select(_ => new MessageRange(
            new((ulong)random.Next(3), 0),
            new(random.Next(1, 5000), random.Next(3)),
            new(random.Next(50, 9000), random.Next(3)))));
}
