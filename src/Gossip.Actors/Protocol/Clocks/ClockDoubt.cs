using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Actors.Protocol.Clocks;

/// <summary>
/// Why a node doubts its clock, in a form that outlasts a restart. Other times are given in the
/// milliseconds by which they were ahead of the node's wall clock.
/// </summary>
/// <param name="SeenAt">What that clock showed, in Unix milliseconds.</param>
/// <param name="SettledFor">The milliseconds since it jumped, or since the witnesses left.</param>
internal sealed record ClockDoubt(long SeenAt, long SettledFor)
{
    private const string Version = "1";
    private const string None = "-";
    private const string Hub = "hub";

    /// <summary>The time that the clock had before it jumped.</summary>
    public long? BeforeJump { get; init; }

    /// <summary>The last time with which a majority has agreed.</summary>
    public long? Agreed { get; init; }

    public ImmutableArray<(Did Did, long Offset, bool IsHub)> Votes { get; init; } = [];

    /// <summary>Returns null for text that this version has not written.</summary>
    public static ClockDoubt? Parse(string? text)
    {
        var lines = (text ?? "").Split('\n');
        if (lines[0].Split(' ') is not [Version, var seenAt, var settled, var before, var agreed]
            || (NumberIn(seenAt), NumberIn(settled)) is not ({ } at, { } settledFor))
        {
            return null;
        }

        var votes = ImmutableArray.CreateBuilder<(Did, long, bool)>();
        foreach (var line in lines[1..])
        {
            if (line.Split(' ') is [var key, var number, var role]
                && Did.TrySpell(key, out var did, out _) && NumberIn(number) is { } offset)
            {
                votes.Add((did, offset, role == Hub));
            }
        }

        return new(at, settledFor)
        {
            BeforeJump = NumberIn(before),
            Agreed = NumberIn(agreed),
            Votes = votes.ToImmutable(),
        };
    }

    public string Format() => string.Join('\n',
    [
        $"{Version} {TextOf(SeenAt)} {TextOf(SettledFor)} {TextOf(BeforeJump)} {TextOf(Agreed)}",
        .. Votes.Select(vote => $"{vote.Did} {TextOf(vote.Offset)} {(vote.IsHub ? Hub : None)}"),
    ]);

    /// <summary>
    /// Whether the wall clock of a later run appears to have been set to one of the other times.
    /// The length of the downtime is unknown, so this errs by at most that length.
    /// </summary>
    public bool IsResolvedAt(long now)
    {
        var moved = now - SeenAt;
        var others = Votes.Select(vote => vote.Offset).Append(BeforeJump ?? 0)
            .Where(offset => !ClockJudge.Agree(offset, 0));
        return others.Any(offset => offset > 0
            ? moved >= Math.Max(offset / 2, offset - ClockJudge.Tolerance)
            : moved < 0 && moved >= offset - ClockJudge.Tolerance);
    }

    private static string TextOf(long? number) =>
        number?.ToString(CultureInfo.InvariantCulture) ?? None;

    private static long? NumberIn(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
