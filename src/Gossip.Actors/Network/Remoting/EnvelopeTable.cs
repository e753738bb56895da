namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The envelopes that one direction of a connection has carried. Akka.Remote repeats both actor
/// paths in every message, about 280 bytes, so a repeated envelope is replaced by the number of its
/// slot. Source: the dynamic table of HPACK (RFC 7541). Not thread-safe.
/// </summary>
internal sealed class EnvelopeTable
{
    /// <summary>A session uses one envelope for each kind of message.</summary>
    public const int Slots = 32;

    /// <summary>Two paths with the longest host names fit.</summary>
    public const int EnvelopeBytesMax = 1024;

    /// <summary>The first byte of a frame that names a slot. No protobuf message has it.</summary>
    private const byte Marker = 0;

    private readonly byte[]?[] _envelopes = new byte[Slots][];
    private int _next;

    public static bool NamesSlot(ReadOnlySpan<byte> frame) => frame is [Marker, ..];

    /// <summary>Returns the frame to send in place of an envelope.</summary>
    public ReadOnlyMemory<byte> Shorten(ReadOnlyMemory<byte> envelope)
    {
        if (envelope.Length is 0 or > EnvelopeBytesMax)
        {
            return envelope;
        }

        for (var known = 0; known < Slots; known++)
        {
            if (envelope.Span.SequenceEqual(_envelopes[known]))
            {
                return new[] { Marker, (byte)known };
            }
        }

        var slot = _next;
        (_envelopes[slot], _next) = (envelope.ToArray(), (slot + 1) % Slots);
        return (byte[])[Marker, (byte)slot, .. envelope.Span];
    }

    /// <summary>Returns the unit that a received frame stands for, in bytes of its own.</summary>
    /// <exception cref="FormatException">The slot is invalid or empty.</exception>
    public ReadOnlyMemory<byte> Expand(ReadOnlyMemory<byte> frame)
    {
        if (!NamesSlot(frame.Span))
        {
            return frame;
        }

        if (frame.Span is not [_, < Slots and var slot, .. var envelope]
            || envelope.Length > EnvelopeBytesMax)
        {
            throw new FormatException(
                $"An envelope needs a slot below {Slots}, and at most {EnvelopeBytesMax} bytes.");
        }

        if (!envelope.IsEmpty)
        {
            _envelopes[slot] = envelope.ToArray();
        }

        return _envelopes[slot] is { } known
            ? known.AsSpan().ToArray()
            : throw new FormatException($"The peer has not sent an envelope for slot {slot}.");
    }
}
