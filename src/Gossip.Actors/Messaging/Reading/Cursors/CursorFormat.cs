using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>What a cursor says.</summary>
internal abstract record CursorContent
{
    /// <summary>The usual form, which every node understands.</summary>
    /// <param name="Seen">The messages that the reader has passed.</param>
    /// <param name="Reported">Deleted entries that the reader has been told about.</param>
    public sealed record Portable(MessageFrontier Seen, MessageFrontier Reported) : CursorContent
    {
        public static readonly Portable Empty = new(MessageFrontier.Empty, MessageFrontier.Empty);

        /// <summary>The branch of each log in <see cref="Seen"/>, where it is known.</summary>
        public ImmutableDictionary<LogKey, LogAnchor> Anchors { get; init; } = [];

        /// <summary>Returns the anchor of a log, if it is at the last slot that was seen.</summary>
        public LogAnchor? AnchorOf(LogFrontier seen) =>
            Anchors.TryGetValue(seen.Log, out var anchor) && anchor.Seq == seen.LastSeq
                ? anchor
                : null;

        public Portable WithoutLogsOf(MessageFrontier logs) =>
            new(Seen.WithoutLogsOf(logs), Reported.WithoutLogsOf(logs))
            {
                Anchors = Anchors.RemoveRange(logs.Logs.Select(log => log.Log)),
            };

        public Portable Union(Portable other) =>
            new(Seen.Union(other.Seen), Reported.Union(other.Reported))
            {
                Anchors = MergeAnchors(other, (own, others) => others.Seq > own.Seq),
            };

        public Portable Intersect(Portable other) =>
            new(Seen.Intersect(other.Seen), Reported.Intersect(other.Reported))
            {
                Anchors = MergeAnchors(other, (own, others) => others.Seq < own.Seq),
            };

        public bool Equals(Portable? other) => other is not null
            && Seen.Equals(other.Seen) && Reported.Equals(other.Reported)
            && Anchors.Count == other.Anchors.Count && Anchors.All(other.Anchors.Contains);

        public override int GetHashCode() => Seen.GetHashCode();

        private ImmutableDictionary<LogKey, LogAnchor> MergeAnchors(
            Portable other, Func<LogAnchor, LogAnchor, bool> takesOther) =>
            Anchors.SetItems(other.Anchors.Where(
                its => !Anchors.TryGetValue(its.Key, out var own) || takesOther(own, its.Value)));
    }

    /// <summary>The form for a reader that has seen more logs than a cursor can name.</summary>
    /// <param name="Named">What the reader has passed of recent logs.</param>
    /// <param name="Old">What it has passed of the others.</param>
    /// <param name="Place">Its place, with which the issuing node never has to repeat.</param>
    /// <param name="IsPartial">Whether some ranges of old logs were left out to make room.</param>
    public sealed record Folded(Portable Named, FoldedLogs Old, Local Place, bool IsPartial)
        : CursorContent;

    /// <summary>
    /// The form in a memory topic. Logs vanish there, so only a place shows what a reader missed.
    /// </summary>
    /// <param name="Named">What the reader has passed.</param>
    /// <param name="Place">Its place, which is valid until the issuing node restarts.</param>
    /// <param name="Node">See <see cref="TopicFrontiers.Node"/>.</param>
    public sealed record Placed(Portable Named, Local Place, ulong Node) : CursorContent;

    /// <summary>A place in one store, for a reader that is in the middle of too many logs.
    /// </summary>
    public sealed record Local(string Store, MessageOffset Offset) : CursorContent
    {
        public PlaceAnchor? Anchor { get; init; }
    }
}

/// <summary>Converts cursors to and from text.</summary>
/// <remarks>
/// The text is base64url of a kind (1 byte), the beginning of the topic's id (8), the content, and
/// a CRC-32C (4), which detects a cursor that was cut or changed by accident. A portable cursor has
/// the length of its first set (2) and both sets as in <see cref="FrontierFormat"/>. A local one
/// has a position (8), a number of messages (2) and the store's id. A folded one has a byte that
/// is 1 if it is partial, the content of a portable and of a local cursor, each after its length
/// (2), and <see cref="FoldedLogs"/>. A placed one has a node (8), the content of a portable cursor
/// after its length (2), and that of a local one. An anchored one has the kind of a portable, local
/// or folded cursor (1), the anchors as in <see cref="AnchorFormat"/> after their length (2), and
/// the content of that cursor. Numbers are big-endian.
/// Applications store cursors, so another layout needs another kind.
/// </remarks>
internal static class CursorFormat
{
    /// <summary>
    /// The most characters. Proxies accept 8 kB for a request line and for a header by default.
    /// </summary>
    public const int LengthMax = 4096;

    /// <summary>More logs never fit, because each takes at least 17 bytes.</summary>
    public const int LogsMax = BytesMax / 17;

    /// <summary>The most bytes before they are written as text.</summary>
    public const int BytesMax = LengthMax / 4 * 3;

    /// <summary>More steps never fit, because each takes at least 2 bytes.</summary>
    private const int StepsMax = BytesMax / 2;

    private const byte PortableKind = 1;
    private const byte LocalKind = 2;
    private const byte FoldedKind = 3;
    private const byte PlacedKind = 4;
    private const byte AnchoredKind = 5;
    private const int HeadBytes = 9;
    private const int ChecksumBytes = 4;

    /// <summary>Returns null if the cursor would be too long.</summary>
    public static string? TryEncode(TopicId topic, CursorContent.Portable cursor) =>
        MayFit(cursor)
            ? TrySeal(PortableKind, topic, ContentOf(cursor), AnchorFormat.Encode(cursor, null))
            : null;

    /// <summary>Returns null if the cursor would be too long.</summary>
    public static string? TryEncodeFolded(
        TopicId topic, CursorContent.Portable named, byte[] old, CursorContent.Local place,
        bool isPartial) => !MayFit(named) ? null : TrySeal(
        FoldedKind,
        topic,
        [
            (byte)(isPartial ? 1 : 0), .. WithLength(ContentOf(named)),
            .. WithLength(ContentOf(place)), .. old,
        ],
        AnchorFormat.Encode(named, place.Anchor));

    /// <summary>Returns null if the cursor would be too long.</summary>
    public static string? TryEncodePlaced(TopicId topic, CursorContent.Placed cursor) =>
        MayFit(cursor.Named) ? TrySeal(PlacedKind, topic, ContentOf(cursor), []) : null;

    public static string Encode(TopicId topic, CursorContent.Local cursor)
    {
        var anchors = AnchorFormat.Encode(CursorContent.Portable.Empty, cursor.Anchor);
        var (kind, content) = AddAnchors(LocalKind, ContentOf(cursor), anchors);
        return Seal(kind, topic, content);
    }

    /// <summary>Decodes the part of a cursor that needs the heads of the logs.</summary>
    /// <exception cref="GossipException">cursor-invalid.</exception>
    public static FoldedLogs.Unfolded Unfold(
        FoldedLogs old, params ImmutableArray<LogHead>[] candidates)
    {
        try
        {
            return old.Unfold(candidates);
        }
        catch (FormatException)
        {
            throw Malformed();
        }
    }

    /// <exception cref="GossipException">cursor-invalid.</exception>
    public static CursorContent Decode(TopicId topic, string text)
    {
        try
        {
            Require(text.Length <= LengthMax);
            ReadOnlySpan<byte> bytes = Base64Url.DecodeFromChars(text);
            Require(bytes.Length >= HeadBytes + 2 + ChecksumBytes
                && BinaryPrimitives.ReadUInt32BigEndian(bytes[^ChecksumBytes..])
                    == Checksum(bytes[..^ChecksumBytes]));
            var content = bytes[HeadBytes..^ChecksumBytes];
            return BinaryPrimitives.ReadUInt64BigEndian(bytes[1..]) != topic.Hash.A
                ? throw new GossipException("cursor-invalid", "The cursor is of another topic.")
                : bytes[0] switch
                {
                    PortableKind => DecodePortable(content),
                    LocalKind => DecodeLocal(content),
                    FoldedKind => DecodeFolded(content),
                    PlacedKind => DecodePlaced(content),
                    AnchoredKind => DecodeAnchored(content),
                    _ => throw new GossipException(
                        "cursor-invalid", "The cursor comes from a newer version of Gossip."),
                };
        }
        catch (FormatException)
        {
            throw Malformed();
        }
    }

    /// <summary>Adds the head and the checksum to the content of a cursor.</summary>
    internal static string Seal(byte kind, TopicId topic, ReadOnlySpan<byte> content)
    {
        var bytes = new byte[HeadBytes + content.Length + ChecksumBytes].AsSpan();
        bytes[0] = kind;
        BinaryPrimitives.WriteUInt64BigEndian(bytes[1..], topic.Hash.A);
        content.CopyTo(bytes[HeadBytes..]);
        BinaryPrimitives.WriteUInt32BigEndian(
            bytes[^ChecksumBytes..], Checksum(bytes[..^ChecksumBytes]));
        return Base64Url.EncodeToString(bytes);
    }

    private static GossipException Malformed() => new(
        "cursor-invalid",
        "The text is not a cursor, or it was cut or changed. Use the whole cursor of a message.");

    private static bool MayFit(CursorContent.Portable cursor) =>
        cursor.Seen.LogCount + cursor.Reported.LogCount <= LogsMax
        && cursor.Seen.StepCount + cursor.Reported.StepCount <= StepsMax;

    private static string? TrySeal(byte kind, TopicId topic, byte[] content, byte[] anchors)
    {
        var (outer, all) = AddAnchors(kind, content, anchors);
        return HeadBytes + all.Length + ChecksumBytes <= BytesMax ? Seal(outer, topic, all) : null;
    }

    private static (byte Kind, byte[] Content) AddAnchors(
        byte kind, byte[] content, byte[] anchors) => anchors.Length == 0
        ? (kind, content)
        : (AnchoredKind, [kind, .. WithLength(anchors), .. content]);

    private static byte[] ContentOf(CursorContent.Portable cursor) =>
    [
        .. WithLength(FrontierFormat.Encode(cursor.Seen)),
        .. FrontierFormat.Encode(cursor.Reported),
    ];

    private static byte[] ContentOf(CursorContent.Local cursor)
    {
        byte[] content = [.. new byte[10], .. Encoding.UTF8.GetBytes(cursor.Store)];
        BinaryPrimitives.WriteInt64BigEndian(content, cursor.Offset.Position);
        BinaryPrimitives.WriteUInt16BigEndian(content.AsSpan(8), (ushort)cursor.Offset.Messages);
        return content;
    }

    private static byte[] ContentOf(CursorContent.Placed cursor)
    {
        byte[] content =
            [.. new byte[8], .. WithLength(ContentOf(cursor.Named)), .. ContentOf(cursor.Place)];
        BinaryPrimitives.WriteUInt64BigEndian(content, cursor.Node);
        return content;
    }

    private static byte[] WithLength(byte[] part) =>
        [(byte)(part.Length >> 8), (byte)part.Length, .. part];

    private static ReadOnlySpan<byte> ReadPart(scoped ref ReadOnlySpan<byte> content)
    {
        Require(content.Length >= 2);
        var end = 2 + BinaryPrimitives.ReadUInt16BigEndian(content);
        Require(end <= content.Length);
        var part = content[2..end];
        content = content[end..];
        return part;
    }

    private static CursorContent DecodeAnchored(ReadOnlySpan<byte> content)
    {
        var rest = content[1..];
        var anchors = ReadPart(ref rest);
        Require(!rest.IsEmpty);
        switch (content[0])
        {
            case PortableKind:
                var cursor = DecodePortable(rest);
                return cursor with { Anchors = AnchorFormat.Decode(anchors, cursor.Seen).Logs };
            case LocalKind:
                var (_, anchor) = AnchorFormat.Decode(anchors, MessageFrontier.Empty);
                return DecodeLocal(rest) with { Anchor = anchor };
            default:
                Require(content[0] == FoldedKind);
                var folded = DecodeFolded(rest);
                var (logs, place) = AnchorFormat.Decode(anchors, folded.Named.Seen);
                return folded with
                {
                    Named = folded.Named with { Anchors = logs },
                    Place = folded.Place with { Anchor = place },
                };
        }
    }

    private static CursorContent.Portable DecodePortable(ReadOnlySpan<byte> content)
    {
        var seen = DecodeSet(ReadPart(ref content));
        return new(seen, DecodeSet(content));
    }

    private static CursorContent.Folded DecodeFolded(ReadOnlySpan<byte> content)
    {
        Require(content[0] <= 1);
        var rest = content[1..];
        var named = DecodePortable(ReadPart(ref rest));
        var place = DecodeLocal(ReadPart(ref rest));
        return new(named, new(rest), place, IsPartial: content[0] == 1);
    }

    private static CursorContent.Placed DecodePlaced(ReadOnlySpan<byte> content)
    {
        Require(content.Length >= 8);
        var rest = content[8..];
        var named = DecodePortable(ReadPart(ref rest));
        return new(named, DecodeLocal(rest), BinaryPrimitives.ReadUInt64BigEndian(content));
    }

    private static MessageFrontier DecodeSet(ReadOnlySpan<byte> bytes)
    {
        var set = FrontierFormat.Decode(bytes);
        Require(set.Ranges.All(range => range.Buckets == MessageRange.AllBuckets));
        return set;
    }

    private static CursorContent.Local DecodeLocal(ReadOnlySpan<byte> content)
    {
        Require(content.Length >= 10);
        var offset = new MessageOffset(
            BinaryPrimitives.ReadInt64BigEndian(content),
            BinaryPrimitives.ReadUInt16BigEndian(content[8..]));
        Require(offset.Position is >= 0 and <= Dot.SeqMax
            && offset.Messages < ProtocolLimits.PayloadsPerEntryMax);
        return new(Encoding.UTF8.GetString(content[10..]), offset);
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        foreach (var next in bytes)
        {
            sum = BitOperations.Crc32C(sum, next);
        }

        return ~sum;
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("The cursor is malformed.");
        }
    }
}
