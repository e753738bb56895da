using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Checks format, limits and signature of an entry, and nothing else, so that all nodes decide
/// alike. Cheap checks come first, the signature last.
/// </summary>
internal sealed class EntryValidator(string network, TopicId topic, ISigner signer)
{
    /// <summary>Fewer signatures take less time than it takes to wake another thread.</summary>
    private const int BatchMin = 16;

    private readonly long _seqMax = SystemTopic.SeqMax(topic);

    /// <param name="entry">An entry, or a tombstone.</param>
    /// <param name="isTombstone">Whether it must have an erasure, and no messages after it.</param>
    public (RefusalCode Code, string Detail)? RefusalOf(Entry entry, bool isTombstone = false)
    {
        var header = entry.Header;
        if (RefusalOf(entry.SignedHeader) is { } refusal)
        {
            return refusal;
        }

        if (entry.Size > ProtocolLimits.EntryBytesMax
            || entry.SignedHeader.HeaderBytes.Length > ProtocolLimits.HeaderBytesMax
            || header.PayloadCount > ProtocolLimits.PayloadsPerEntryMax)
        {
            return (RefusalCode.EntryTooLarge,
                $"{entry.Dot}: the entry is too large ({entry.Size} bytes)");
        }

        var isSound = isTombstone || entry.IsErased || entry.IsPartlyErased
            ? Erasure.Of(entry) is { } erasure && erasure.Fits(header)
                && (erasure.IsPartial && !isTombstone
                    ? PartlyErased.IsSound(entry, erasure)
                    : erasure.FormLength == entry.PayloadList.Length)
            : header.PayloadBytes == entry.PayloadList.Length
                && header.PayloadHash == Hash.OfBytes(entry.PayloadList.Span)
                && CountMatches(entry);
        return isSound
            ? null
            : (RefusalCode.PayloadMismatch,
                $"{entry.Dot}: the messages do not match the signature");
    }

    public (RefusalCode Code, string Detail)? RefusalOf(SignedHeader signed)
    {
        var header = signed.Header;
        if (header.Network != network || signed.Topic != topic)
        {
            return (RefusalCode.EntryForeign,
                $"{header.Dot}: the entry belongs to another network or topic");
        }

        if (header.Seq > _seqMax)
        {
            return (RefusalCode.LogFull, $"{header.Dot}: this log cannot go beyond slot {_seqMax}");
        }

        var isSound = header.Clock.Length <= ProtocolLimits.ClockComponentsMax
            && header.Seq == 1 == (header.Prev == EntryId.None)
            && header.Clock.All(d => d.Log != header.Log)
            && (header.PayloadCount == 0) == header.IsEnd
            && (!header.IsPolicy || header.PayloadCount == 1 || header.Statement is not null)
            && (!header.Erases || (header.PayloadCount == 1 && !header.IsPolicy))
            && (!header.IsEnd || header.Seq < Dot.SeqMax)
            && (header.Statement is null || IsSound(header, header.Statement));
        return isSound ? null : (RefusalCode.HeaderMalformed,
            $"{header.Dot}: the header's clock, previous entry or end marker is invalid");
    }

    /// <summary>Whether the author signed it; a key rotation needs both keys.</summary>
    public bool IsSigned(SignedHeader signed) =>
        signer.Verify(signed.Header.Log.Author, signed.Id, signed.Signature.Span)
        && (signed.Header.Statement is not var (successor, signature)
            || signer.Verify(
                successor, KeyRotationStatement.StatementOf(signed.Header), signature.Span));

    /// <summary>As above; an erasure in place of the payloads must be signed too.</summary>
    public bool IsSigned(Entry entry) =>
        IsSigned(entry.SignedHeader) && (Erasure.Of(entry) is not { } erasure || IsSigned(erasure));

    /// <summary>
    /// Verifies the expected ones of many entries as a batch. Returns for each entry whether it is
    /// signed; null where that was not verified.
    /// </summary>
    public bool?[]? VerifyAhead(ImmutableArray<Entry> entries, Func<Entry, bool> isExpected)
    {
        if (entries.Length < BatchMin)
        {
            return null;
        }

        var signed = new bool?[entries.Length];
        var expected = entries.Index().Where(e => !e.Item.IsErased && isExpected(e.Item))
            .DistinctBy(e => e.Item.Dot).ToArray();
        signer.VerifyEach(expected, entry => signed[entry.Index] = IsSigned(entry.Item));
        return signed;
    }

    public bool IsSigned(Erasure erasure) => erasure.IsPartial
        ? erasure.Parts is [_, ..] parts && parts.All(
            part => signer.Verify(part.By!, part.StatementOf(erasure.Entry), part.Signature.Span))
        : signer.Verify(erasure.By, Erasure.StatementOf(erasure.Entry), erasure.Signature.Span);

    /// <summary>
    /// Whether it carries users' payloads. Policy entries and erasures cannot be erased, because
    /// other entries depend on them.
    /// </summary>
    public static bool IsErasable(Header header) =>
        header.PayloadCount > 0 && !header.IsPolicy && !header.Erases;

    public bool IsProven(ClosureProof proof) =>
        proof.Slot is not null
        && RefusalOf(proof.First) is null
        && RefusalOf(proof.Second) is null
        && IsSigned(proof.First)
        && IsSigned(proof.Second);

    /// <summary>Whether a key rotation is complete in its header: it has no payloads.</summary>
    private static bool IsSound(Header header, KeyRotationStatement statement) =>
        header.IsEnd
        && header.PayloadBytes == 0
        && header.PayloadHash == Hash.OfBytes([])
        && !statement.Successor.Equals(header.Log.Author);

    /// <summary>Whether the signed payload count is true: the author may have lied.</summary>
    private static bool CountMatches(Entry entry)
    {
        try
        {
            return PayloadCodec.Count(entry.PayloadList) == entry.Header.PayloadCount;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
