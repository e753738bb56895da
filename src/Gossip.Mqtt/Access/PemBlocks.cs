using System.Security.Cryptography;
using Gossip.Actors.Packages;

namespace Gossip.Mqtt.Access;

/// <summary>Reads the blocks of a PEM file, and names the line of a damaged one.</summary>
internal static class PemBlocks
{
    /// <summary>Blocks with other labels, and text between blocks, are skipped.</summary>
    /// <exception cref="AccessFileException">A block is damaged.</exception>
    public static List<T> Read<T>(FileContent file, string label, Func<byte[], T> decode)
    {
        List<T> items = [];
        var text = file.ReadText();
        var header = $"-----BEGIN {label}-----";
        for (var start = Find(0); start >= 0; start = Find(start + 1))
        {
            try
            {
                var rest = text.AsSpan(start);
                items.Add(PemEncoding.TryFind(rest, out var block) && block.Location.Start.Equals(0)
                    ? decode(Convert.FromBase64String($"{rest[block.Base64Data]}"))
                    : throw new FormatException());
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The parsers do not document which exceptions damaged input causes.
                var line = text.AsSpan(0, start).Count('\n') + 1;
                throw AccessFileException.At(
                    file.Path, line, $"The {label} block that begins here is damaged.");
            }
        }

        return items;

        int Find(int from) => text.IndexOf(header, from, StringComparison.Ordinal);
    }
}
