namespace Gossip.Actors.Features.Backlogs;

/// <summary>
/// Remembers how many messages each page of a backlog has, so that the next count reads only what
/// has changed at its ends. A million entries take about 1,000 tallies. Not thread-safe.
/// </summary>
internal sealed class CountedPages
{
    /// <summary>
    /// The first pages are counted again as the consumer moves. They are not merged beyond
    /// <see cref="FrontMessagesMax"/>, so that this takes one read even if the entries are large.
    /// </summary>
    private const int FrontPages = 256;

    private const int FrontMessagesMax = 1024;

    private List<MessageTally> _pages = [];

    public IReadOnlyList<MessageTally> All => _pages;

    /// <summary>Forgets the pages that overlap a range.</summary>
    public void Forget(long first, long last) =>
        _pages.RemoveAll(page => page.Range.First <= last && page.Range.Last >= first);

    /// <summary>Counts the pages that are not known yet, the oldest first.</summary>
    /// <param name="waiting">The positions or slots of the backlog.</param>
    /// <param name="countPage">Counts the first page of a range.</param>
    /// <param name="mayRead">Is asked before each read.</param>
    /// <returns>The positions or slots that remain uncounted.</returns>
    public async Task<IntervalSet> CountAsync(
        IntervalSet waiting, Func<SeqRange, Task<MessageTally>> countPage, Func<bool> mayRead)
    {
        var unknown = waiting.Except(IntervalSet.Of(_pages.Select(page => page.Range)));
        while (!unknown.IsEmpty && mayRead())
        {
            var page = await countPage(unknown[0]).ConfigureAwait(false);
            _pages.Add(page);
            unknown = unknown.Except(IntervalSet.Of(page.Range));
        }

        MergeSmallPages();
        return unknown;
    }

    /// <summary>Otherwise a slowly growing backlog would add a page with each count.</summary>
    private void MergeSmallPages()
    {
        var merged = new List<MessageTally>(_pages.Count);
        foreach (var page in _pages.OrderBy(page => page.Range.First))
        {
            if (merged is [.., var last] && last.Range.Last + 1 == page.Range.First
                && last.Append(page) is { Entries: <= MessageTally.EntriesMax } both
                && (merged.Count > FrontPages || both.Messages <= FrontMessagesMax))
            {
                merged[^1] = both;
            }
            else
            {
                merged.Add(page);
            }
        }

        _pages = merged;
    }
}
