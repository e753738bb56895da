using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Reads and writes an entry of which some messages are erased. Its payload list follows the form
/// of the erasure, and has an empty payload for each erased message. One statement must vouch for
/// the rest. Where only another has erased a message, the payload is that message's hash.
/// </summary>
internal static class PartlyErased
{
    /// <summary>Returns all payloads in their places, with <see cref="Payload.Erased"/>.</summary>
    public static ImmutableArray<Payload> PayloadsOf(Entry entry)
    {
        var (erased, stored) = Read(entry);
        return [.. stored.Select((payload, i) => erased.Contains(i) ? Payload.Erased : payload)];
    }

    /// <summary>Returns the hash of each message, or null where it is no longer known.</summary>
    public static Hash?[] HashesOf(Entry entry)
    {
        var (erased, stored) = Read(entry);
        return
        [
            .. stored.Select(Hash? (payload, index) =>
                !erased.Contains(index) ? Hash.OfBytes(PayloadCodec.Encode([payload]))
                : payload.Data.Length == Hash.Bytes ? Hash.Read(payload.Data.Span)
                : null),
        ];
    }

    /// <summary>
    /// Removes messages from an entry. It stays as it is if no statement vouches for what would be
    /// left, because no peer would accept that. So an erasure never changes a message.
    /// </summary>
    public static Entry Erase(Entry entry, Erasure erasure)
    {
        var before = Erasure.Of(entry);
        var merged = before?.With(erasure) ?? erasure;
        if (merged == before || !merged.Fits(entry.Header))
        {
            return entry;
        }

        return Write(entry, merged) is { Size: <= ProtocolLimits.EntryBytesMax } left
            ? left
            : entry;
    }

    /// <summary>Whether an entry has exactly the messages that its statements leave.</summary>
    public static bool IsSound(Entry entry, Erasure erasure)
    {
        try
        {
            return Read(entry).Stored.Length == entry.Header.PayloadCount
                && Write(entry, erasure)?.PayloadList.Span.SequenceEqual(entry.PayloadList.Span)
                    == true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static Entry? Write(Entry entry, Erasure erasure)
    {
        var (hashes, erased) = (HashesOf(entry), erasure.Indexes);

        // The last that vouches needs the fewest hashes, because it is the newest.
        if (erasure.Parts.LastOrDefault(
            part => ErasedPart.RestOf(hashes, part.Indexes) == part.Rest) is not { } witness)
        {
            return null;
        }

        Payload[] list =
        [
            .. Read(entry).Stored.Select((payload, index) => !erased.Contains(index) ? payload
                : new(witness.Indexes.Contains(index) ? [] : hashes[index]!.Value.ToArray())),
        ];
        byte[] form = [.. erasure.ToForm(), .. PayloadCodec.Encode(list)];
        return default(PayloadListSize).With(list).Fields <= ProtocolLimits.PayloadFieldsMax
            ? entry with { PayloadList = form }
            : null;
    }

    private static (ImmutableSortedSet<int> Erased, ImmutableArray<Payload> Stored) Read(
        Entry entry)
    {
        var erasure = Erasure.Of(entry);
        var list = entry.PayloadList[(erasure?.FormLength ?? 0)..];
        return (erasure?.Indexes ?? [], PayloadCodec.Decode(list, entry.Header.PayloadCount));
    }
}
