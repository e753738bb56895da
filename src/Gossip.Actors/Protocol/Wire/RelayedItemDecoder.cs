using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Decodes what a peer relays: entries, signed headers, closure proofs, peer records. A bad item is
/// dropped and recorded; the rest of the message is kept.
/// </summary>
internal sealed class RelayedItemDecoder
{
    private readonly ImmutableArray<Effect.Refuse>.Builder _dropped =
        ImmutableArray.CreateBuilder<Effect.Refuse>(0);

    public ImmutableArray<Effect.Refuse> Dropped => _dropped.ToImmutable();

    /// <summary>Takes an entry. Given its topic, it may be a <see cref="ShortEntry"/>.</summary>
    public void TakeEntry(
        ReadOnlyMemory<byte> body, ImmutableArray<Entry>.Builder entries, TopicId? topic = null)
    {
        try
        {
            if (Entry(body, topic) is { } entry)
            {
                entries.Add(entry);
            }
        }
        catch (FormatException e)
        {
            Drop(RefusalCode.HeaderMalformed, e.Message);
        }
    }

    public void TakeHeader(ReadOnlyMemory<byte> body, ImmutableArray<SignedHeader>.Builder headers)
    {
        try
        {
            headers.Add(SignedHeader(body));
        }
        catch (FormatException e)
        {
            Drop(RefusalCode.HeaderMalformed, e.Message);
        }
    }

    public void TakeProof(ReadOnlyMemory<byte> body, ImmutableArray<ClosureProof>.Builder proofs)
    {
        try
        {
            var (first, second) = HeaderPair(
                body, Proto.ForkProof.FirstFieldNumber, Proto.ForkProof.SecondFieldNumber);
            proofs.Add(new(first, second));
        }
        catch (FormatException e)
        {
            Drop(RefusalCode.ProofInvalid, e.Message);
        }
    }

    public void TakePeer(ReadOnlyMemory<byte> body, ImmutableArray<PeerRecord>.Builder peers)
    {
        try
        {
            peers.Add(PeerRecordFormat.Decode(body));
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            Drop(RefusalCode.PeerRecordInvalid, e.Message);
        }
    }

    public void Drop(RefusalCode code, string detail)
    {
        if (_dropped.Count == WireLimits.ItemsDroppedMax)
        {
            throw new FormatException(
                $"A frame has more than {WireLimits.ItemsDroppedMax} invalid items. The last one: "
                + $"{detail}");
        }

        _dropped.Add(new(code, detail));
    }

    private Entry? Entry(ReadOnlyMemory<byte> body, TopicId? topic)
    {
        var omittedAt = (Topic: 0UL, Hash: 0UL);
        ReadOnlyMemory<byte> header = default, signature = default, payloads = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Entry.HeaderFieldNumber:
                    header = reader.Bytes;
                    break;
                case Proto.Entry.SignatureFieldNumber:
                    signature = reader.Bytes;
                    break;
                case Proto.Entry.PayloadsFieldNumber:
                    payloads = reader.Bytes;
                    break;
                case Proto.Entry.TopicAtFieldNumber when topic is not null:
                    omittedAt.Topic = reader.Varint;
                    break;
                case Proto.Entry.PayloadHashAtFieldNumber when topic is not null:
                    omittedAt.Hash = reader.Varint;
                    break;
            }
        }

        if (omittedAt != default)
        {
            header = ShortEntry.Restore(header.Span, omittedAt, topic!.Value, payloads.Span);
        }

        var size = (long)header.Length + signature.Length + payloads.Length;
        if (size > ProtocolLimits.EntryBytesMax)
        {
            Drop(
                RefusalCode.EntryTooLarge,
                $"the entry has {size} bytes, but the limit is {ProtocolLimits.EntryBytesMax}");
            return null;
        }

        return new(SignedHeader(header, signature), payloads);
    }

    /// <summary>Reads the two headers by which a peer shows a fork.</summary>
    /// <exception cref="FormatException">A header is missing or malformed.</exception>
    public static (SignedHeader First, SignedHeader Second) HeaderPair(
        ReadOnlyMemory<byte> body, int firstField, int secondField)
    {
        var (first, second) = (default(SignedHeader), default(SignedHeader));
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            first = reader.Field == firstField ? SignedHeader(reader.Bytes) : first;
            second = reader.Field == secondField ? SignedHeader(reader.Bytes) : second;
        }

        return first is not null && second is not null
            ? (first, second)
            : throw new FormatException("A fork proof needs two headers.");
    }

    private static SignedHeader SignedHeader(ReadOnlyMemory<byte> body)
    {
        ReadOnlyMemory<byte> header = default, signature = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.SignedHeader.HeaderFieldNumber:
                    header = reader.Bytes;
                    break;
                case Proto.SignedHeader.SignatureFieldNumber:
                    signature = reader.Bytes;
                    break;
            }
        }

        return SignedHeader(header, signature);
    }

    /// <summary>
    /// The header's bytes are kept as they came: its id and signature cover just those.
    /// </summary>
    private static SignedHeader SignedHeader(
        ReadOnlyMemory<byte> header,
        ReadOnlyMemory<byte> signature)
    {
        if (signature.Length != Protocol.SignedHeader.SignatureBytes)
        {
            throw new FormatException(
                $"the signature has an invalid length of {signature.Length} bytes");
        }

        if (header.Length > ProtocolLimits.HeaderBytesMax)
        {
            throw new FormatException(
                $"the header has {header.Length} bytes, but the limit is "
                + $"{ProtocolLimits.HeaderBytesMax}");
        }

        return EntryFormat.TryDecodeHeader(header, out var decoded)
            ? new(decoded, EntryId.Of(header.Span), header, signature)
            : throw new FormatException("the header cannot be read");
    }
}
