using System.Buffers.Binary;

namespace Gossip.Actors.Protocol;

/// <summary>The policy entry that invited an author; none in a public topic.</summary>
public readonly record struct InvitationId(long Seq, EntryId Id) : IComparable<InvitationId>
{
    public static readonly InvitationId None;

    /// <summary>Invitation under which a topic's owner writes: the policy's first entry.</summary>
    internal static InvitationId OfOwner(TopicId topic) => new(1, new(topic.Hash));

    public int CompareTo(InvitationId other) => (Seq, Id).CompareTo((other.Seq, other.Id));
}

/// <summary>
/// Identifies a log: one author's incarnation in one topic under one invitation. A node that lost,
/// copied or restored its store takes a new incarnation instead of re-using sequence numbers.
/// </summary>
public sealed record LogId(
    Did Author, ulong Incarnation, InvitationId Invitation) : IComparable<LogId>
{
    public const int Bytes = Did.KeyBytes + 8 + 8 + Hash.Bytes;

    // An object of its own, because most logs have none, and digests and clocks hold many LogIds.
    private readonly Invited? _invited = Invited.Under(Invitation);

    public InvitationId Invitation
    {
        get => _invited?.Invitation ?? InvitationId.None;
        init => _invited = Invited.Under(value);
    }

    /// <summary>Compares authors first: that decides most comparisons.</summary>
    public int CompareTo(LogId? other)
    {
        if (other is null || ReferenceEquals(this, other))
        {
            return other is null ? 1 : 0;
        }

        var order = ReferenceEquals(Author, other.Author) ? 0 : Author.CompareTo(other.Author);
        order = order != 0 ? order : Incarnation.CompareTo(other.Incarnation);
        return order != 0 ? order : Invitation.CompareTo(other.Invitation);
    }

    /// <summary>Writes the canonical form, for hashing.</summary>
    public void Write(Span<byte> bytes)
    {
        Author.Key.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[Did.KeyBytes..], Incarnation);
        BinaryPrimitives.WriteInt64BigEndian(bytes[(Did.KeyBytes + 8)..], Invitation.Seq);
        Invitation.Id.Hash.Write(bytes[(Did.KeyBytes + 16)..]);
    }

    /// <summary>Reads the canonical form; returns null if the bytes are not one.</summary>
    internal static LogId? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != Bytes || !Did.TryFromKey(bytes[..Did.KeyBytes], out var author))
        {
            return null;
        }

        var rest = bytes[Did.KeyBytes..];
        var invitation = new InvitationId(
            BinaryPrimitives.ReadInt64BigEndian(rest[8..]), new(Hash.Read(rest[16..])));
        return new(author, BinaryPrimitives.ReadUInt64BigEndian(rest), invitation);
    }

    /// <summary>Full name: author, incarnation, and invitation if there is one.</summary>
    internal string Name => $"{Author}/{Incarnation:x16}"
        + (Invitation == InvitationId.None ? "" : $"/{Invitation.Seq}-{Invitation.Id}");

    /// <summary>For people: the end of the author's DID and the incarnation.</summary>
    public override string ToString() => $"{Author.Tail}/{Incarnation:x16}";

    private sealed record Invited(InvitationId Invitation)
    {
        public static Invited? Under(InvitationId invitation) =>
            invitation == InvitationId.None ? null : new(invitation);
    }
}

/// <summary>An entry's slot.</summary>
public readonly record struct Dot(LogId Log, long Seq)
{
    /// <summary>2^53: every seq is exact in JSON and in a double.</summary>
    public const long SeqMax = 1L << 53;

    /// <summary>Full name: that of the log, and the slot.</summary>
    internal string Name => $"{Log.Name}#{Seq}";

    public override string ToString() => $"{Log}#{Seq}";
}
