using System.Collections;
using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// An author's statement that some messages of an entry are erased. The entry's header has only one
/// hash for all messages, so the statement also vouches for those that remain.
/// </summary>
/// <param name="Indexes">The erased messages.</param>
/// <param name="Rest">The hash of the hashes of all other messages.</param>
internal sealed record ErasedPart(ImmutableSortedSet<int> Indexes, Hash Rest)
{
    /// <summary>
    /// The most statements of one erasure. A statement replaces all that its signer knew, so only
    /// concurrent signers and restored nodes add to their number.
    /// </summary>
    public const int Max = 8;

    private const byte Version = 1;

    /// <summary>The bytes of a statement with one index.</summary>
    private const int BytesMin = Did.KeyBytes + SignedHeader.SignatureBytes + Hash.Bytes + 2;

    /// <summary>Null until it is signed.</summary>
    public Did? By { get; init; }

    public ReadOnlyMemory<byte> Signature { get; init; }

    /// <summary>Returns the unsigned statement that erases more messages of an entry.</summary>
    public static ErasedPart Of(Entry entry, IEnumerable<int> indexes)
    {
        var erased = (Erasure.Of(entry)?.Indexes ?? []).Union(indexes);
        return new(erased, RestOf(PartlyErased.HashesOf(entry), erased)!.Value);
    }

    /// <summary>Returns null unless the hashes of all remaining messages are known.</summary>
    public static Hash? RestOf(Hash?[] hashes, ImmutableSortedSet<int> erased)
    {
        var kept = hashes.Where((_, index) => !erased.Contains(index)).ToList();
        return kept.Contains(null)
            ? null
            : Hash.Of("gossip/kept-messages/1", [.. kept.SelectMany(h => h!.Value.ToArray())]);
    }

    /// <summary>Returns one bit for each index, the lowest first.</summary>
    public static byte[] MaskOf(ImmutableSortedSet<int> indexes)
    {
        var mask = new byte[(indexes.Max / 8) + 1];
        foreach (var index in indexes)
        {
            mask[index / 8] |= (byte)(1 << (index % 8));
        }

        return mask;
    }

    /// <summary>
    /// Returns the statements that erase what either list erases, without needless ones, with which
    /// a peer could fill a list. Returns the first list if there would still be too many.
    /// </summary>
    public static ImmutableArray<ErasedPart> Merge(
        ImmutableArray<ErasedPart> known, ImmutableArray<ErasedPart> more)
    {
        ImmutableArray<ErasedPart> merged = [];
        foreach (var part in known.Concat(more))
        {
            if (!part.Indexes.IsSubsetOf(merged.SelectMany(each => each.Indexes)))
            {
                merged = merged.RemoveAll(each => each.Indexes.IsSubsetOf(part.Indexes)).Add(part);
            }
        }

        return merged.Length <= Max ? merged : known;
    }

    public static ReadOnlyMemory<byte> Encode(ImmutableArray<ErasedPart> parts)
    {
        var writer = new MessageWriter(Version).Varint((ulong)parts.Length);
        foreach (var part in parts)
        {
            var mask = MaskOf(part.Indexes);
            writer.Bytes(part.By!.Key).Bytes(part.Signature.Span).Bytes(part.Rest.ToArray())
                .Varint((ulong)mask.Length).Bytes(mask);
        }

        return writer.Message;
    }

    /// <summary>Reads the statements at the start of some bytes; none if they are malformed.
    /// </summary>
    public static (ImmutableArray<ErasedPart> Parts, int Bytes) Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MessageReader(bytes);
        var count = reader.Byte() == Version ? reader.Count(BytesMin) : 0;
        var parts = ImmutableArray.CreateBuilder<ErasedPart>();
        while (parts.Count < count)
        {
            var key = reader.Bytes(Did.KeyBytes);
            var signature = reader.Bytes(SignedHeader.SignatureBytes);
            var rest = reader.Bytes(Hash.Bytes);
            var mask = reader.Bytes(reader.Count(1));
            if (reader.HasFailed || count > Max || !Did.TryFromKey(key, out var by)
                || mask is not [.., > 0] || 8 * mask.Length > ProtocolLimits.PayloadsPerEntryMax)
            {
                return ([], 0);
            }

            var bits = new BitArray(mask.ToArray());
            parts.Add(new([.. Enumerable.Range(0, bits.Length).Where(bits.Get)], Hash.Read(rest))
            {
                By = by,
                Signature = signature.ToArray(),
            });
        }

        return (parts.DrainToImmutable(), bytes.Length - reader.Length);
    }

    /// <summary>The hash to sign.</summary>
    public EntryId StatementOf(EntryId entry) => new(Hash.Of(
        "gossip/erased-part/1", [.. entry.Hash.ToArray(), .. Rest.ToArray(), .. MaskOf(Indexes)]));
}
