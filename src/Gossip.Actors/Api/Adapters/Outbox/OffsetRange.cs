using System.Globalization;
using Akka.Persistence.Query;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>The offsets between two others, which are not included.</summary>
internal readonly record struct OffsetRange(long After, long Before)
{
    /// <summary>Returns the offset as a number; null if the journal's offsets are none.</summary>
    public static long? NumberOf(Offset offset) => offset switch
    {
        NoOffset => 0,
        Sequence sequence => sequence.Value,
        _ => null,
    };

    /// <summary>Returns the ranges that ascending offsets leave out.</summary>
    public static IEnumerable<OffsetRange> Between(params IReadOnlyList<Offset> offsets)
    {
        for (var i = 1; i < offsets.Count; i++)
        {
            if (NumberOf(offsets[i - 1]) is { } after && NumberOf(offsets[i]) is { } before
                && before > after + 1)
            {
                yield return new(after, before);
            }
        }
    }

    /// <exception cref="FormatException">The text is not what <see cref="ToString"/> wrote.
    /// </exception>
    public static OffsetRange Parse(string text) => text.Split("..") is [var after, var before]
        ? new(
            long.Parse(after, CultureInfo.InvariantCulture),
            long.Parse(before, CultureInfo.InvariantCulture))
        : throw new FormatException($"'{text}' is not a range of offsets.");

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{After}..{Before}");
}
