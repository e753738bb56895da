using System.Buffers.Text;
using System.Globalization;

namespace Gossip.Actors.Api.Contracts;

/// <summary>The text of <see cref="Message{T}.Slot"/>: the log, the entry and the index.</summary>
internal static class SlotText
{
    public static string Format(Dot dot, int index)
    {
        Span<byte> log = stackalloc byte[LogId.Bytes];
        dot.Log.Write(log);

        // Half of the bytes are zeros, unless the log has an invitation.
        var name = Base64Url.EncodeToString(log.TrimEnd((byte)0));
        return string.Create(CultureInfo.InvariantCulture, $"{name}.{dot.Seq}.{index}");
    }

    public static (Dot Dot, int Index) Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var bytes = new byte[LogId.Bytes];
        var culture = CultureInfo.InvariantCulture;
        return text.Split('.') is [var name, var entry, var number]
            && Base64Url.TryDecodeFromChars(name, bytes, out _)
            && LogId.Read(bytes) is { } log
            && long.TryParse(entry, NumberStyles.None, culture, out var seq)
            && int.TryParse(number, NumberStyles.None, culture, out var index)
                ? (new(log, seq), index)
                : throw new FormatException("The text is not the slot of a message.");
    }
}
