using System.Buffers;
using System.Text;

namespace Gossip.NodeSimulation;

/// <summary>Texts by which a message can be found on a disk, whatever format it has there.
/// </summary>
internal static class Markers
{
    private const byte Delimiter = (byte)'~';

    private static readonly SearchValues<byte> Characters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyz-0123456789"u8);

    /// <summary>Returns a text for the data or the headers of a message.</summary>
    public static string Of(string feature, int number) => $"~{feature}-{number}~";

    public static List<string> FindIn(ReadOnlySpan<byte> bytes)
    {
        List<string> found = [];
        while (bytes.IndexOf(Delimiter) is >= 0 and var start)
        {
            bytes = bytes[(start + 1)..];
            var length = bytes.IndexOfAnyExcept(Characters);
            if (length > 0 && bytes[length] == Delimiter && bytes[..length].Contains((byte)'-'))
            {
                found.Add($"~{Encoding.ASCII.GetString(bytes[..length])}~");
            }
        }

        return found;
    }
}
