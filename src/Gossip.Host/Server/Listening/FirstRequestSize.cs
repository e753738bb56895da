using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Computes how many bytes must have arrived before Kestrel gets a connection: the head of a
/// request and the beginning of its body, or a whole TLS record. Normal callers send them at once.
/// </summary>
internal static class FirstRequestSize
{
    /// <summary>Body bytes that a socket can buffer beside the longest head.</summary>
    private const int BodyBytesMax = 16 * 1024;

    /// <summary>Bytes of a TLS record's type, version and length (RFC 8446, 5.1).</summary>
    private const int RecordHeadBytes = 5;
    private const byte Handshake = 22;

    private static ReadOnlySpan<byte> Crlf => "\r\n\r\n"u8;

    private static ReadOnlySpan<byte> Lf => "\n\n"u8;

    /// <summary>
    /// Body bytes to wait for: what the slowest allowed rate brings within the grace time.
    /// </summary>
    public static int BodyBytes(ApiSettings settings) =>
        (int)Math.Min(BodyBytesMax, settings.RateBytesMin * settings.RateGrace.TotalSeconds);

    /// <summary>
    /// Bytes to wait for, from the first one on; null until the head is complete. For what is no
    /// request, those that are here are enough: Kestrel refuses it.
    /// </summary>
    public static long? BytesOfHttp(ReadOnlySpan<byte> begun, int bodyBytes)
    {
        if (begun.IsEmpty || !char.IsAsciiLetter((char)begun[0]))
        {
            return begun.IsEmpty ? null : begun.Length;
        }

        var (end, ending) = (begun.IndexOf(Crlf), Crlf.Length);
        if (end < 0)
        {
            // Kestrel accepts these, too.
            (end, ending) = (begun.IndexOf(Lf), Lf.Length);
        }

        return end < 0 ? null : end + ending + Math.Min(BodyOf(begun[..end]), bodyBytes);
    }

    public static long? BytesOfTls(ReadOnlySpan<byte> begun) =>
        begun.IsEmpty ? null
        : begun[0] != Handshake ? begun.Length
        : begun.Length < RecordHeadBytes ? null
        : RecordHeadBytes + BinaryPrimitives.ReadUInt16BigEndian(begun[3..]);

    /// <summary>
    /// Length of the body; 0 when the caller expects 100-continue first, or gives no length.
    /// </summary>
    private static long BodyOf(ReadOnlySpan<byte> head)
    {
        long body = 0;
        foreach (var range in head.Split((byte)'\n'))
        {
            var line = head[range];
            var colon = line.IndexOf((byte)':');
            if (colon < 0)
            {
                continue;
            }

            if (Ascii.EqualsIgnoreCase(line[..colon], "Expect"u8))
            {
                return 0;
            }

            if (Ascii.EqualsIgnoreCase(line[..colon], "Content-Length"u8)
                && Utf8Parser.TryParse(line[(colon + 1)..].Trim(" \t\r"u8), out long length, out _)
                && length > 0)
            {
                body = length;
            }
        }

        return body;
    }
}
