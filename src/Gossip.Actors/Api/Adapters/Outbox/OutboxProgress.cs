using System.Globalization;
using Akka.Persistence.Query;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// A place in the events of a tag. An event adapter can turn one stored event into several, which
/// share their offset, so an offset alone would not do.
/// </summary>
/// <param name="After">The offset before <paramref name="Last"/>; a query resumes here.</param>
/// <param name="Last">The offset of the last event.</param>
/// <param name="Count">How many events with that offset were read, the last one included.</param>
internal sealed record OutboxProgress(Offset After, Offset Last, int Count)
{
    private const string Version = "1";

    public static OutboxProgress Start { get; } = new(Offset.NoOffset(), Offset.NoOffset(), 0);

    /// <summary>The place from which a query that resumes here counts its events.</summary>
    public OutboxProgress Rewound => new(After, After, 0);

    /// <exception cref="FormatException">The text is not what <see cref="ToString"/> wrote.
    /// </exception>
    public static OutboxProgress Parse(string text) =>
        text.Split(' ') is [Version, var after, var last, var count]
            ? new(OffsetOf(after), OffsetOf(last), int.Parse(count, CultureInfo.InvariantCulture))
            : throw new FormatException($"This version cannot read the progress '{text}'.");

    /// <summary>Returns the place of the next event, which has this offset.</summary>
    public OutboxProgress Next(Offset offset) =>
        offset.Equals(Last) ? this with { Count = Count + 1 } : new(Last, offset, 1);

    /// <summary>Whether an event that a resumed query returned had been read before.</summary>
    public bool Includes(OutboxProgress place) => place.Last.Equals(Last) && place.Count <= Count;

    /// <summary>Part of an <see cref="OutboxRecord"/>, and all that release 0.2.0 stored.</summary>
    public override string ToString() => $"{Version} {TextOf(After)} {TextOf(Last)} {Count}";

    /// <exception cref="NotSupportedException">The read journal has its own kind.</exception>
    public static string TextOf(Offset offset) => offset switch
    {
        NoOffset => "none",
        Sequence sequence => sequence.Value.ToString(CultureInfo.InvariantCulture),
        TimeBasedUuid uuid => uuid.Value.ToString(),
        _ => throw new NotSupportedException(
            $"An outbox cannot store an offset of the type {offset.GetType()}."),
    };

    private static Offset OffsetOf(string text) =>
        text == "none" ? Offset.NoOffset()
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? Offset.Sequence(number)
        : Offset.TimeBasedUuid(Guid.Parse(text));
}
