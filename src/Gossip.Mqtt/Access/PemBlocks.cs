using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Gossip.Actors.Api.Packages.Files;

namespace Gossip.Mqtt.Access;

/// <summary>Reads the blocks of a PEM file, and names the line of a damaged one.</summary>
internal static class PemBlocks
{
    /// <summary>Blocks with other labels, and text between blocks, are skipped.</summary>
    /// <exception cref="AccessFileException">A block is damaged.</exception>
    public static List<T> Read<T>(
        FileContent file, string label, Func<ReadOnlyMemory<byte>, T> decode)
    {
        List<T> items = [];
        var text = file.ReadUtf8().Span;
        var header = Encoding.UTF8.GetBytes($"-----BEGIN {label}-----");
        for (var start = 0; text[start..].IndexOf(header) is >= 0 and var gap; start++)
        {
            start += gap;
            try
            {
                items.Add(decode(DecodeFirst(text[start..])));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The parsers do not document which exceptions damaged input causes.
                var line = text[..start].Count((byte)'\n') + 1;
                throw AccessFileException.At(
                    file.Path, line, $"The {label} block that begins here is damaged.");
            }
        }

        return items;
    }

    private static ReadOnlyMemory<byte> DecodeFirst(ReadOnlySpan<byte> text)
    {
        if (!PemEncoding.TryFindUtf8(text, out var block) || !block.Location.Start.Equals(0))
        {
            throw new FormatException();
        }

        // The decoder can demand room for white space too.
        var encoded = text[block.Base64Data];
        var bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(encoded.Length)];
        var status = Base64.DecodeFromUtf8(encoded, bytes, out _, out var count);
        return status == OperationStatus.Done
            ? bytes.AsMemory(0, count)
            : throw new FormatException();
    }
}
