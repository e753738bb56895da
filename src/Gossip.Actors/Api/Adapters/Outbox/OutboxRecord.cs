using System.Globalization;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>What an outbox stores in the journal after it has published a batch.</summary>
/// <param name="SequenceNr">The number of the record in the journal.</param>
/// <param name="Progress">The place of the last event that was read.</param>
/// <param name="Time">When the batch was read, in Unix milliseconds.</param>
/// <param name="NeededFrom">The number of the oldest record that a start must read.</param>
/// <param name="Gaps">The offsets that the batch passed without finding an event.</param>
/// <param name="Late">The offsets of the events that were found in gaps.</param>
internal sealed record OutboxRecord(
    long SequenceNr, OutboxProgress Progress, long Time, long NeededFrom,
    IReadOnlyList<OffsetRange> Gaps, IReadOnlyList<long> Late)
{
    private const string Version = "2";

    /// <summary>Whether release 0.2.0 wrote it, which stored only the progress.</summary>
    public bool IsVersion1 { get; private init; }

    /// <exception cref="FormatException">No known version has written the text.</exception>
    public static OutboxRecord Parse(long sequenceNr, string text)
    {
        if (text.Split(';') is [Version, var place, var time, var from, var gaps, var late])
        {
            return new(
                sequenceNr, OutboxProgress.Parse(place), NumberOf(time), NumberOf(from),
                [.. ItemsOf(gaps).Select(OffsetRange.Parse)], [.. ItemsOf(late).Select(NumberOf)]);
        }

        var progress = OutboxProgress.Parse(text);
        return new(
            sequenceNr, progress, Time: 0, NeededFrom: sequenceNr,
            [.. OffsetRange.Between(progress.After, progress.Last)], Late: [])
        {
            IsVersion1 = true,
        };
    }

    /// <summary>The stored form. It is text, because every journal can serialize that.</summary>
    public override string ToString() => string.Join(
        ';', Version, Progress, TextOf(Time), TextOf(NeededFrom), string.Join(',', Gaps),
        string.Join(',', Late.Select(TextOf)));

    private static string[] ItemsOf(string list) =>
        list.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static long NumberOf(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static string TextOf(long number) => number.ToString(CultureInfo.InvariantCulture);
}
