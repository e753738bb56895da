using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Tells a member that has a <see cref="NeededPeriod"/> where to begin each log. Only the monotonic
/// time for which this node has held an entry counts, because no wrong clock can lengthen it.
/// </summary>
/// <remarks>
/// The newcomer may become the only path to a node that is not connected with this one. So it does
/// not skip what has arrived here since such a node was last known to be in reach.
/// </remarks>
internal sealed class HistoryStarts(
    MemoryWindow window, AbsenceWatch absence, NeededPeriod ownPeriod, TimeSpan idleTimeout)
{
    /// <summary>When each author whose entries came through other nodes has last written.</summary>
    private readonly Dictionary<Did, TimeSpan> _relayedAuthors = [];

    public void NoteCommit(PendingCommit stored, LocalLogs own, TimeSpan now)
    {
        foreach (var entry in stored.Entries)
        {
            var author = entry.Dot.Log.Author;
            if (own.IsOurs(entry.Dot.Log) || absence.IsPresent(author))
            {
                continue;
            }

            // An author from before this node's time may have shut down since.
            var age = stored.Ages?.GetValueOrDefault(entry.Dot).Age.ForExpiry ?? 0;
            var written = now - TimeSpan.FromMilliseconds(Math.Min(age, EntryAge.Max));
            if (written > _relayedAuthors.GetValueOrDefault(author, ownPeriod.Start.Elapsed))
            {
                _relayedAuthors[author] = written;
            }
        }
    }

    /// <summary>Called when an author connects, or when a log of it is forgotten.</summary>
    public void Forget(Did author) => _relayedAuthors.Remove(author);

    /// <summary>
    /// Returns the last entry of each log that the member does not need. The member fetches that
    /// one, so that its heads equal those of its peers even if the log never grows again.
    /// </summary>
    /// <param name="needed">The length of the member's period, and how much of it it wants.</param>
    /// <param name="keep">The age limit. A longer outage loses entries in any case.</param>
    /// <param name="now">The monotonic time.</param>
    public ImmutableArray<Dot> Find(KeepBounds needed, TimeSpan keep, TimeSpan now)
    {
        // A member that has never shared the topic usually has no use for it. But if the newcomer
        // was cut off for a while, that member may have been cut off too.
        var mayLackMember = needed.Keep > idleTimeout && absence.Awaited.Count > 0;
        var outages = _relayedAuthors.Values.Select(written => written - idleTimeout)
            .Concat(absence.AbsentSince)
            .Concat(Enumerable.Repeat(ownPeriod.Start.Elapsed, mayLackMember ? 1 : 0))
            .Where(since => now - since <= keep);
        var wantedSince = now - needed.Keep;
        if (needed.Bytes > 0 && window.FindArrivalOfNewest(needed.Bytes) is { } arrival)
        {
            wantedSince = arrival > wantedSince ? arrival : wantedSince;
        }

        var border = outages.Append(wantedSince).Min();
        return
        [
            .. window.FindLastArrivedBefore(border).Where(start => start.Seq > 1)
                .OrderByDescending(start => start.Seq).Take(HistorySkipping.StartsMax),
        ];
    }
}
