namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// Coded cells as bytes: about 23 each, or 13 if the elements are short. Of the elements of a set,
/// cell i has the part 2/(i+2): the message only has by how many it differs from that, in one or
/// two bytes.
/// </summary>
internal static class CellFormat
{
    public const int BytesMax = 16 + 6 + 10;

    /// <summary>
    /// The bits of a short element's hash. Those that are left out are the highest of a checksum,
    /// which so has 32: one of 2^32 sums of several elements passes for one, and is found out when
    /// the cells do not come out empty.
    /// </summary>
    public const ulong ShortHash = 0xffff_0000_ffff_ffff;

    public static int BytesMin(bool isShort) => isShort ? 8 + 4 + 1 : 16 + 6 + 1;

    /// <param name="writer">Gets the cells.</param>
    /// <param name="cells">Follow each other.</param>
    /// <param name="first">The number of the first one.</param>
    /// <param name="elements">How many elements are in the whole set.</param>
    /// <param name="isShort">Whether the elements have 8 bytes.</param>
    public static void Write(
        MessageWriter writer, CodedCell[] cells, int first, int elements, bool isShort = false)
    {
        for (var i = 0; i < cells.Length; i++)
        {
            var excess = cells[i].Count - Expected(first + i, elements);
            _ = isShort
                ? writer.UInt64((ulong)cells[i].Sum).UInt32((uint)cells[i].Checksum)
                : writer.UInt128(cells[i].Sum).UInt48(cells[i].Checksum);
            writer.Varint((ulong)((excess << 1) ^ (excess >> 63))); // Zigzag: small both ways.
        }
    }

    /// <summary>Reads as many cells as the array has room for.</summary>
    public static void Read(
        ref MessageReader message, CodedCell[] cells, int first, int elements, bool isShort)
    {
        for (var i = 0; i < cells.Length; i++)
        {
            cells[i].Sum = isShort ? message.UInt64() : message.UInt128();
            cells[i].Checksum = isShort ? message.UInt32() : message.UInt48();
            var zigzag = message.Varint();
            var excess = (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
            cells[i].Count = excess + Expected(first + i, elements);
        }
    }

    private static long Expected(int cell, int elements) =>
        ((2L * elements) + ((cell + 2) / 2)) / (cell + 2);
}
