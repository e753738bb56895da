using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Turns hashes that the receiver of a page can compute into zeros, which compress: half of what a
/// small entry takes beside its payload. A header's <c>prev</c> is XORed with the id of the entry
/// before it in the page, and its <c>payload_hash</c> with the hash of its payload list. The same
/// again restores every byte, whatever the header says, so nothing signed is encoded again.
/// </summary>
internal static class HashMask
{
    /// <summary>Longer payload lists are not worth being hashed twice.</summary>
    private const int ListBytesMax = 4096;

    /// <summary>Returns a copy of a frame; if it is a pull response, with masked entries.</summary>
    public static byte[] Masked(byte[] frame)
    {
        byte[] copy = [.. frame];
        Toggle(copy, isMasked: false);
        return copy;
    }

    /// <summary>Removes the mask, in place.</summary>
    /// <exception cref="FormatException">The frame is no protobuf.</exception>
    public static void Remove(Memory<byte> frame) => Toggle(frame, isMasked: true);

#pragma warning disable CA1517 // Xor writes to the frame through the reader's slices.
    private static void Toggle(Memory<byte> frame, bool isMasked)
#pragma warning restore CA1517
    {
        var before = EntryId.None;
        var page = new ProtobufReader(FieldOf(frame, Proto.Frame.PullResponseFieldNumber));
        while (page.Next())
        {
            if (page is { Field: Proto.PullResponse.EntriesFieldNumber, IsBytes: true })
            {
                before = Toggle(page.Bytes, before, isMasked);
            }
        }
    }

    /// <summary>Returns the id of the entry.</summary>
    private static EntryId Toggle(ReadOnlyMemory<byte> entry, EntryId before, bool isMasked)
    {
        var header = FieldOf(entry, Proto.Entry.HeaderFieldNumber);
        var hash = FieldOf(header, Proto.Header.PayloadHashFieldNumber);
        var signature = FieldOf(entry, Proto.Entry.SignatureFieldNumber);
        if (hash.Length != Hash.Bytes || signature.Length != SignedHeader.SignatureBytes)
        {
            // No entry: what takes few bytes must not cost two hashes.
            return before;
        }

        EntryId? id = isMasked ? null : EntryId.Of(header.Span);
        Xor(FieldOf(header, Proto.Header.PrevFieldNumber), before.Hash);
        if (FieldOf(entry, Proto.Entry.PayloadsFieldNumber) is { Length: <= ListBytesMax } list)
        {
            Xor(hash, Hash.OfBytes(list.Span));
        }

        return id ?? EntryId.Of(header.Span);
    }

    private static void Xor(ReadOnlyMemory<byte> field, Hash with)
    {
        if (field.Length == Hash.Bytes)
        {
            var (a, b, c, d) = Hash.Read(field.Span);
            new Hash(a ^ with.A, b ^ with.B, c ^ with.C, d ^ with.D)
                .Write(MemoryMarshal.AsMemory(field).Span);
        }
    }

    /// <summary>The bytes of the last field with this number; none if there is no such.</summary>
    private static ReadOnlyMemory<byte> FieldOf(ReadOnlyMemory<byte> message, int number)
    {
        var (reader, found) = (new ProtobufReader(message), ReadOnlyMemory<byte>.Empty);
        while (reader.Next())
        {
            found = reader.Field == number && reader.IsBytes ? reader.Bytes : found;
        }

        return found;
    }
}
