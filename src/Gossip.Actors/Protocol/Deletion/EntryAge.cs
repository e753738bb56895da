namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// How old an entry was when it was copied from another member, in milliseconds. Durations are
/// passed on instead of times, so the clocks of the two nodes need not agree.
/// </summary>
/// <param name="ForExpiry">The time since the first member received the entry.</param>
/// <param name="ForOrder">
/// The age by which quotas choose the oldest entries. It is higher if the entry came through a
/// member that tells no ages, because it is then estimated from the author's time.
/// </param>
internal readonly record struct EntryAge(long ForExpiry, long ForOrder)
{
    /// <summary>A hundred years, which is the longest that retention can be set to keep.</summary>
    public const long Max = 36_500 * TimeSpan.MillisecondsPerDay;

    /// <summary>Ages that differ by less are sent and stored as one, the youngest.</summary>
    private const long Precision = TimeSpan.MillisecondsPerSecond;

    /// <summary>Adds to each entry of a page its age, rounded so that neighbors share one.
    /// </summary>
    public static void AddRounded(
        Dictionary<Dot, EntryAge> ages, IEnumerable<(Dot Dot, EntryAge Age)> page)
    {
        (LogId Log, EntryAge Age)? run = null;
        foreach (var (dot, age) in page.Reverse())
        {
            if (run is not { } later || later.Log != dot.Log || !age.IsRoundedTo(later.Age))
            {
                run = (dot.Log, age);
            }

            ages[dot] = run.Value.Age;
        }
    }

    /// <summary>Returns the age after more time has passed, up to a limit.</summary>
    public EntryAge After(long passed, long limit) =>
        new(Math.Clamp(ForExpiry + passed, 0, limit), Math.Clamp(ForOrder + passed, 0, limit));

    private bool IsRoundedTo(EntryAge younger) =>
        ForExpiry - younger.ForExpiry is >= 0 and < Precision
        && ForOrder - younger.ForOrder is >= 0 and < Precision;
}
