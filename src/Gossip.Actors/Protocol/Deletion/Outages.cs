using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// The periods in which a node was cut off from all members, in Unix milliseconds. What it stored
/// during one reached the cluster only at its end, so it tells new members no higher age than that.
/// </summary>
/// <param name="AloneSince">Since when no member is connected; null while one is.</param>
/// <param name="Ended">The periods that are over.</param>
internal sealed record Outages(long? AloneSince, ImmutableArray<(long From, long To)> Ended)
{
    public static readonly Outages None = new(null, []);

    /// <summary>The longest periods are kept, because they make the most difference.</summary>
    private const int EndedMax = 256;

    /// <summary>A period that is over, and waits for <see cref="Decide"/>. It is not stored.
    /// </summary>
    private (long From, long To)? Undecided { get; init; }

    /// <summary>Reads <see cref="Text"/>, and skips what is damaged.</summary>
    public static Outages Parse(string? text)
    {
        var parts = (text ?? "").Split(' ');
        return new(
            NumberIn(parts[0]),
            [
                .. from part in parts.Skip(1)
                   let times = Array.ConvertAll(part.Split(':'), NumberIn)
                   where times is [not null, not null]
                   select (times[0]!.Value, times[1]!.Value),
            ]);
    }

    public string Text => FormattableString.Invariant($"{AloneSince}")
        + string.Concat(Ended.Select(one => FormattableString.Invariant($" {one.From}:{one.To}")));

    public Outages Begin(long now) => this with { AloneSince = AloneSince ?? now };

    /// <summary>
    /// Ends the time alone. For a node that dials, it was an outage. A node that is dialed may have
    /// been the whole cluster, and be meeting its replacement.
    /// </summary>
    public Outages End(long now, bool hasDialed)
    {
        if (AloneSince is not { } since)
        {
            return this;
        }

        // A link that has just come back often breaks again before anything is fetched.
        var isShorter = Undecided is var (from, to) && now - since < to - from;
        var ended = this with { AloneSince = null };
        return hasDialed ? ended.Add((since, now)).Decide(wasOutage: true)
            : isShorter ? ended
            : ended with { Undecided = (since, now) };
    }

    /// <summary>Keeps or drops the period that ended when a member dialed this node.</summary>
    public Outages Decide(bool wasOutage) =>
        (wasOutage && Undecided is { } period ? Add(period) : this) with { Undecided = null };

    /// <summary>
    /// Follows a jump of the clock, for which the store has moved the times of arrival from
    /// <paramref name="first"/> to <paramref name="last"/>. Each period keeps its entries.
    /// </summary>
    public Outages Shift(long by, long first, long last)
    {
        var aloneSince = AloneSince is { } since ? Cover((since, last)).From : (long?)null;
        return new(aloneSince, [.. Ended.Select(Cover)])
        {
            Undecided = Undecided is { } undecided ? Cover(undecided) : null,
        };

        // A jump back moves only the times that lie in the future, which can split a period.
        (long From, long To) Cover((long From, long To) period) =>
            period.From < first && period.To >= first
                ? (Math.Min(period.From, first + by), first)
                : (Move(period.From), Move(period.To));

        long Move(long time) => time >= first && time <= last ? time + by : time;
    }

    /// <summary>Returns the age that a new member is told.</summary>
    public EntryAge AgeOf(DatedEntry entry, long now)
    {
        var limit = EntryAge.Max;
        foreach (var (from, to) in Ended)
        {
            if (entry.Arrived >= from && entry.Arrived < to && entry.AgeAtArrival == default)
            {
                limit = Math.Clamp(now - to, 0, limit);
            }
        }

        return entry.AgeAtArrival.After(now - entry.Arrived, limit);
    }

    private Outages Add((long From, long To) period) => this with
    {
        Ended = [.. Ended.Add(period).OrderBy(one => one.From - one.To).Take(EndedMax)],
    };

    private static long? NumberIn(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
