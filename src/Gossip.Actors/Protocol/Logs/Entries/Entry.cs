using System.Collections.Immutable;
using Google.Protobuf;

namespace Gossip.Actors.Protocol;

/// <summary>
/// One component of an entry's clock: the author had delivered this log up to this slot, and the id
/// of the entry there has this prefix.
/// </summary>
public readonly record struct CausalDependency(LogId Log, long Seq, UInt128 IdPrefix);

/// <summary>
/// Signed part of an entry. Encoded once, by the author; see <see cref="EntryFormat"/>.
/// </summary>
public sealed record Header
{
    public required string Network { get; init; }

    public required TopicId Topic { get; init; }

    public required LogId Log { get; init; }

    /// <summary>1, 2, 3 … without a hole.</summary>
    public required long Seq { get; init; }

    /// <summary>The id at seq − 1: it chains the log.</summary>
    public required EntryId Prev { get; init; }

    /// <summary>
    /// The entries of other logs that this one follows. Those that the previous entry or another
    /// component implies may be left out. If there are more than
    /// <see cref="ProtocolLimits.ClockComponentsMax"/>, some are left to the next entries.
    /// </summary>
    public required ImmutableArray<CausalDependency> Clock
    {
        get => ClockSource is null ? field : HeaderDecoder.Clock(ClockSource);
        init
        {
            field = value;
            ClockSource = null;
        }
    }

    /// <summary>If set, the encoded header from which each use decodes the clock.</summary>
    internal byte[]? ClockSource { get; init; }

    /// <summary>
    /// The author's wall clock in Unix milliseconds: a hint, never a reason to order.
    /// </summary>
    public required long Time { get; init; }

    public required int PayloadCount { get; init; }

    public required int PayloadBytes { get; init; }

    public required Hash PayloadHash { get; init; }

    /// <summary>
    /// The author's last entry in this log, for good: it closes the log after itself, and carries
    /// no payload.
    /// </summary>
    public bool IsEnd { get; init; }

    /// <summary>Key that replaces the author's; only in a log's last entry.</summary>
    public KeyRotationStatement? Statement { get; init; }

    /// <summary>
    /// Whether this is an entry of a policy log: its one payload is a <see cref="PolicyChange"/>,
    /// for the topic's state machine and not for readers.
    /// </summary>
    public bool IsPolicy { get; init; }

    /// <summary>
    /// Whether this policy entry was signed under the rules of <see cref="CountedRevocations"/>.
    /// Entries that release 0.1.0 wrote lack the mark.
    /// </summary>
    internal bool HasFinalRevocations { get; init; }

    /// <summary>
    /// Whether its one payload says which entries are erased, for the topic's state machine and not
    /// for readers.
    /// </summary>
    public bool Erases { get; init; }

    /// <summary>The keys of its publishes; see <see cref="PublishKeyMarks"/>.</summary>
    internal ByteString KeyMarks { get; init; } = ByteString.Empty;

    /// <summary>
    /// The first entry of a topic with an owner. The topic is named by its id, so it cannot name
    /// the topic itself.
    /// </summary>
    public bool IsFounding => IsPolicy && Topic == default && Seq == 1
        && Log.Invitation == InvitationId.None;

    public Dot Dot => new(Log, Seq);

    /// <summary>
    /// Interval of entries with a complete clock. Logs are trimmed only there, so that the rest can
    /// still be read.
    /// </summary>
    public const long FullClockEvery = 1024;
}

/// <summary>
/// A header with its author's signature: enough to prove a fork, or to bisect one.
/// </summary>
public sealed record SignedHeader(
    Header Header,
    EntryId Id,
    ReadOnlyMemory<byte> HeaderBytes,
    ReadOnlyMemory<byte> Signature)
{
    public const int SignatureBytes = 64;

    /// <summary>The topic it was written to.</summary>
    public TopicId Topic => Header.IsFounding ? new(Id.Hash) : Header.Topic;

    /// <summary>
    /// A copy with its own bytes, so that what is kept for long keeps no received frame alive.
    /// </summary>
    internal SignedHeader Detached() => this with
    {
        HeaderBytes = HeaderBytes.ToArray(),
        Signature = Signature.ToArray(),
    };

    /// <summary>
    /// As <see cref="Detached"/>, for a header that is kept for ever and whose clock is hardly
    /// read. A decoded clock takes twice the memory of its bytes.
    /// </summary>
    internal SignedHeader Compacted()
    {
        var bytes = HeaderBytes.ToArray();
        var header = Header.Clock.IsEmpty
            ? Header
            : Header with { Clock = [], ClockSource = bytes };
        return new(header, Id, bytes, Signature.ToArray());
    }

    public bool Equals(SignedHeader? other) => other is not null && Id == other.Id;

    public override int GetHashCode() => Id.GetHashCode();
}

/// <summary>
/// One signed, immutable item of a log: header and payload list, as the author wrote them.
/// </summary>
public sealed record Entry(SignedHeader SignedHeader, ReadOnlyMemory<byte> PayloadList)
{
    public EntryId Id => SignedHeader.Id;

    public Header Header => SignedHeader.Header;

    public Dot Dot => SignedHeader.Header.Dot;

    /// <summary>
    /// Whether its author, or the topic's owner, erased the payloads; a signed statement replaces
    /// them.
    /// </summary>
    public bool IsErased => Erasure.IsForm(PayloadList.Span);

    /// <summary>The payloads for readers, without erased ones; decoded at each call.</summary>
    public ImmutableArray<Payload> Payloads =>
        IsPartlyErased ? PayloadsInPlace.RemoveAll(payload => payload.IsErased) : PayloadsInPlace;

    /// <summary>
    /// The number of messages. One that was erased by itself still counts, because the others keep
    /// their indexes.
    /// </summary>
    public int PayloadCount => IsErased || Header.Erases ? 0 : Header.PayloadCount;

    /// <summary>The number of messages that are not erased.</summary>
    internal int MessageCount =>
        PayloadCount - (IsPartlyErased ? Erasure.Of(this)!.Indexes.Count : 0);

    /// <summary>Whether its author has erased some of its messages.</summary>
    internal bool IsPartlyErased => Erasure.BeginsWithParts(PayloadList.Span);

    /// <summary>The payloads by their indexes, with <see cref="Payload.Erased"/> in the gaps.
    /// </summary>
    internal ImmutableArray<Payload> PayloadsInPlace => PayloadCodec.Decode(this, null);

    /// <summary>Whether a message is erased, by itself or with all others.</summary>
    internal bool HasErased(int index) =>
        IsErased || (IsPartlyErased && Erasure.Of(this)!.Covers(index));

    /// <summary>Encodes and signs an entry, as its author.</summary>
    internal static Entry Sign(Header header, ReadOnlyMemory<byte> payloadList, ISigner signer)
    {
        var bytes = EntryFormat.Encode(header);
        var id = EntryId.Of(bytes);
        return new(new(header, id, bytes, signer.Sign(id)), payloadList);
    }

    /// <summary>Bytes as stored and sent.</summary>
    public int Size =>
        SignedHeader.HeaderBytes.Length + SignedHeader.SignatureBytes + PayloadList.Length;

    public bool Equals(Entry? other) => other is not null && Id == other.Id;

    public override int GetHashCode() => Id.GetHashCode();
}
