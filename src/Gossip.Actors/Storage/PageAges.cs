using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>Adds the ages of its entries to the answer to a pull.</summary>
internal static class PageAges
{
    public static async Task<GossipMessage.PullResponse> AddAsync(
        IEntryAgeStore store, GossipMessage.PullResponse page, Func<DatedEntry, EntryAge> ageOf,
        CancellationToken stop)
    {
        var queries = ListQueries(page.Entries);
        var dates = await store.ReadDatesAsync(page.Topic, queries, stop).ConfigureAwait(false);
        var ages = Convert(queries, dates, ageOf);

        // Retention may have deleted some meanwhile. Without an age they would count as new, and
        // keep the rest of their log from being deleted.
        return page with
        {
            Entries = page.Entries.RemoveAll(e => !ages.ContainsKey(e.Dot) && !MayLackSlot(e)),
            Ages = ages,
        };
    }

    public static ImmutableArray<DateQuery> ListQueries(IEnumerable<Entry> entries) =>
    [
        .. from log in entries.GroupBy(entry => entry.Dot.Log, entry => entry.Dot.Seq)
           from slots in IntervalSet.Of(log.Select(seq => new SeqRange(seq, seq)))
           select new DateQuery(log.Key, slots, (int)slots.Count),
    ];

    /// <summary>Turns the store's answers to the queries into ages.</summary>
    public static Dictionary<Dot, EntryAge> Convert(
        ImmutableArray<DateQuery> queries, ImmutableArray<ImmutableArray<DatedEntry>> dates,
        Func<DatedEntry, EntryAge> ageOf)
    {
        var ages = new Dictionary<Dot, EntryAge>();
        foreach (var (query, entries) in queries.Zip(dates))
        {
            EntryAge.AddRounded(ages, entries.Select(
                entry => (new Dot(query.Log, entry.Seq), ageOf(entry))));
        }

        return ages;
    }

    /// <summary>Revocations and rotations are also served from beyond the end of a log.</summary>
    private static bool MayLackSlot(Entry entry) =>
        entry.Header.IsPolicy || entry.Header.Statement is not null;
}
