using System.Buffers;

namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>
/// Splits a message that is too large for the topic, and joins the parts of one sender. The parts
/// contain the message's own envelope, so a receiver that lacks one, or whose release does not know
/// parts, detects the loss of a message in the usual way.
/// </summary>
internal sealed class MessageParts
{
    /// <summary>Room for the envelope and the fields of a part.</summary>
    private const int HeaderBytes = 64;

    private ArrayBufferWriter<byte>? _received;
    private SenderEnvelope _envelope;

    public static IEnumerable<byte[]> Split(byte[] encoded, SenderEnvelope envelope, int bytesMax)
    {
        var partBytes = Math.Max(1, bytesMax - HeaderBytes);
        for (var offset = 0; offset < encoded.Length; offset += partBytes)
        {
            var bytes = encoded.AsMemory(offset, Math.Min(partBytes, encoded.Length - offset));
            var part = MessageFormat.Encode(new Part(offset, encoded.Length, bytes));
            MessageFormat.WriteEnvelope(part, envelope with { IsCounted = false });
            yield return part;
        }
    }

    /// <summary>Returns the encoded message once all of its parts have arrived in order.</summary>
    public byte[]? Add(SenderEnvelope envelope, Part part)
    {
        if (part.Offset == 0)
        {
            _received = new();
            _envelope = envelope;
        }

        if (_received?.WrittenCount != part.Offset || envelope != _envelope)
        {
            _received = null;
            return null;
        }

        _received.Write(part.Bytes.Span);
        if (_received.WrittenCount < part.TotalBytes)
        {
            return null;
        }

        var encoded = _received.WrittenSpan.ToArray();
        _received = null;
        return encoded;
    }
}
