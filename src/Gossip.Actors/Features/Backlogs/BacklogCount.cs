namespace Gossip.Actors.Features.Backlogs;

/// <summary>The pages of a backlog that are counted, and the number of other entries.</summary>
internal sealed record BacklogCount(IReadOnlyList<MessageTally> Pages, long UncountedEntries)
{
    /// <param name="now">The time in Unix milliseconds.</param>
    public Backlog ToBacklog(long now)
    {
        var messages = Pages.Sum(page => page.Messages);
        var entries = Pages.Sum(page => page.Entries);
        var perEntry = entries == 0 ? 1 : (double)messages / entries;

        // An author can claim any time.
        var oldest = Pages.Select(page => Math.Max(0, page.Oldest)).Append(now).Min();
        return new(
            messages + (long)Math.Ceiling(UncountedEntries * perEntry),
            TimeSpan.FromMilliseconds(now - oldest))
        {
            IsEstimate = UncountedEntries > 0,
        };
    }
}
