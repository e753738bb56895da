namespace Gossip.Actors.Storage;

/// <summary>The messages that were counted in consecutive entries.</summary>
/// <param name="Range">The positions or slots that the count covers. Some may be empty.</param>
/// <param name="Entries">The number of entries in that range.</param>
/// <param name="Messages">The number of messages.</param>
/// <param name="Oldest">
/// The earliest time of a message, in Unix milliseconds; <see cref="long.MaxValue"/> for none.
/// </param>
internal readonly record struct MessageTally(
    SeqRange Range, long Entries = 0, long Messages = 0, long Oldest = long.MaxValue)
{
    /// <summary>The most entries of one count, which keeps a read to a few milliseconds.</summary>
    public const int EntriesMax = 1024;

    /// <summary>The number of entries to request for the first page of a range.</summary>
    public static int PageOf(SeqRange range) => (int)Math.Min(range.Count, EntriesMax);

    /// <summary>Adds up the first page of a range. An empty page covers the whole range.</summary>
    public static MessageTally Of(SeqRange range, IEnumerable<EntryCount> page) => page
        .TakeWhile(entry => entry.Number <= range.Last)
        .Aggregate(new MessageTally(range), (sum, entry) => sum.Append(new(
            new(entry.Number, entry.Number), 1, entry.Messages,
            entry.Messages > 0 ? entry.Time : long.MaxValue)));

    public MessageTally Append(MessageTally next) => new(
        new(Range.First, next.Range.Last), Entries + next.Entries, Messages + next.Messages,
        Math.Min(Oldest, next.Oldest));
}
