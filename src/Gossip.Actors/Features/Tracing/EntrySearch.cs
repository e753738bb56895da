using System.Collections.Immutable;

namespace Gossip.Actors.Features.Tracing;

/// <summary>Finds the entry that a text names: by its id, a beginning of it, or its slot.
/// </summary>
internal sealed class EntrySearch(StoreAccess storage, CarriedTopics topics, NodeReadModel shown)
{
    /// <summary>Entries that are named when a text fits several.</summary>
    private const int ShownMax = 5;

    /// <summary>
    /// Topics in which peers are asked for an entry that this node lacks; in a node of more, its
    /// topic must be named.
    /// </summary>
    private const int TopicsMax = 16;

    /// <summary>
    /// The entry, and the topics in which it may be; one if this node holds it, or knows its log.
    /// </summary>
    /// <param name="text">
    /// An id, with :index or without; the beginning of one; or LOG#SEQ.
    /// </param>
    /// <param name="topic">Where an entry may be that is not held here; null: anywhere.</param>
    /// <param name="stop">Ends the search.</param>
    /// <exception cref="GossipException">
    /// entry-invalid, entry-ambiguous, entry-unknown, topic-missing.
    /// </exception>
    public async Task<(ImmutableArray<TopicRef> Topics, EntryId? Id, Dot? Dot)> FindAsync(
        string text, TopicRef? topic, CancellationToken stop)
    {
        if (SlotName.TryParse(text, out var dot))
        {
            var known = topics.All.Where(carried => Knows(carried.Id, dot.Log)).Take(1);
            return (Where(topic, [.. known]), null, dot);
        }

        var digits = text.Split(':')[0];
        if (ParsePrefix(digits) is not var (first, last))
        {
            throw new GossipException(
                "entry-invalid",
                $"'{text}' does not identify an entry. Specify its id or a prefix of it in "
                + "lower-case hexadecimal digits, or its slot as LOG#SEQ.");
        }

        var found = await storage
            .AskAsync(store => store.LocateAsync(first, last, ShownMax + 1, stop))
            .ConfigureAwait(false);
        return found switch
        {
            [] when first == last => (Where(topic, []), first, null),
            [] => throw new GossipException(
                "entry-unknown",
                $"This node has no entry whose id begins with '{digits}'. Specify the full id to "
                + "also search the peers."),
            [var one] => (Where(null, [.. topics.All.Where(t => t.Id == one.Topic)]), one.Id,
                one.Dot),
            _ => throw Ambiguous(digits, found),
        };
    }

    /// <summary>Returns the lowest and highest id with a prefix, or null if it is none.</summary>
    public static (EntryId First, EntryId Last)? ParsePrefix(string digits) => digits.Length > 0
        && EntryId.TryParse(digits.PadRight(2 * Hash.Bytes, '0'), out var first)
        && EntryId.TryParse(digits.PadRight(2 * Hash.Bytes, 'f'), out var last)
            ? (first, last)
            : null;

    private ImmutableArray<TopicRef> Where(TopicRef? given, ImmutableArray<TopicRef> known) =>
        known.Length > 0 ? known
        : given is { } topic ? [topic]
        : topics.Count <= TopicsMax ? [.. topics.All]
        : throw new GossipException(
            "topic-missing",
            $"This node does not have the entry and replicates {topics.Count} topics. Specify the "
            + "topic in which to search for it.");

    private bool Knows(TopicId topic, LogId log) =>
        shown.Latest<StatusView.Topic>(topic)?.Table.ContainsKey(log) == true;

    public static GossipException Ambiguous(string digits, ImmutableArray<StoredEntry> found) =>
        new(
            "entry-ambiguous",
            $"Several entries begin with '{digits}': "
            + string.Join(", ", found.Take(ShownMax).Select(entry => $"{entry.Id}"))
            + (found.Length > ShownMax ? ", …" : ""));
}
