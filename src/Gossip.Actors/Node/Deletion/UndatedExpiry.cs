namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Dates the expiries that a clock which was never set has written. Nobody knows how much of such a
/// time to live had passed, so it begins when the entry arrives at this node.
/// </summary>
internal static class UndatedExpiry
{
    /// <summary>Returns the milliseconds by which the expiries in an entry must be postponed.
    /// </summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static async ValueTask<long> FindPostponementAsync(
        IEntryStore store, Entry entry, long now, CancellationToken stop)
    {
        if (!ClockJudge.WasNeverSet(entry.Header.Time) || ClockJudge.WasNeverSet(now)
            || entry.Payloads.Min(MessageExpiry.Of) is not { } first
            || !ClockJudge.WasNeverSet(first.ToUnixTimeMilliseconds()))
        {
            return 0;
        }

        var arrived = await ArrivalTimes.FindAsync(store, entry.SignedHeader.Topic, entry.Dot, stop)
            .ConfigureAwait(false) ?? now;
        return (ClockJudge.WasNeverSet(arrived) ? now : arrived) - entry.Header.Time;
    }
}
