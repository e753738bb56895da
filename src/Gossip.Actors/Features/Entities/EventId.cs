using System.Globalization;
using System.Text.Json.Serialization;
using Gossip.Actors.Features.Entities;

namespace Gossip.Actors.Entities;

/// <summary>Identifies an event of a replicated entity, on all nodes alike.</summary>
/// <param name="Log">Digest of the log that holds the event (<see cref="LogOf"/>).</param>
/// <param name="Seq">Entry of that log.</param>
/// <param name="Payload">Payload of that entry: all events of one command.</param>
/// <param name="Index">Event of that payload.</param>
[JsonConverter(typeof(EventIdConverter))]
public readonly record struct EventId(UInt128 Log, long Seq, int Payload, int Index)
    : IComparable<EventId>
{
    /// <summary>The first 16 bytes of a hash over the log's full name.</summary>
    internal static UInt128 LogOf(LogId log)
    {
        ArgumentNullException.ThrowIfNull(log);
        Span<byte> name = stackalloc byte[LogId.Bytes];
        log.Write(name);
        return Hash.Of("gossip/log/1", name).Prefix;
    }

    /// <summary>Reads what <see cref="ToString"/> writes.</summary>
    /// <exception cref="FormatException">It is no event id.</exception>
    public static EventId Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var culture = CultureInfo.InvariantCulture;
        return text.Split('.') is [var log, var seq, var payload, var index]
            && UInt128.TryParse(log, NumberStyles.AllowHexSpecifier, culture, out var digest)
            && long.TryParse(seq, NumberStyles.None, culture, out var slot)
            && int.TryParse(payload, NumberStyles.None, culture, out var item)
            && int.TryParse(index, NumberStyles.None, culture, out var number)
                ? new(digest, slot, item, number)
                : throw new FormatException(
                    $"'{text}' is not an event id. The format is LOG.SEQ.PAYLOAD.INDEX.");
    }

    public int CompareTo(EventId other) =>
        (Log, Seq, Payload, Index).CompareTo((other.Log, other.Seq, other.Payload, other.Index));

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Log:x32}.{Seq}.{Payload}.{Index}");
}
