using ActorHandledRange = Gossip.Actors.Protocol.Wire.Proto.ActorHandledRange;
using ActorHandledSlots = Gossip.Actors.Protocol.Wire.Proto.ActorHandledSlots;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// The messages after a reader's position that it has already handled in an old seat, whose order
/// was another. An actor has them in its snapshot, and a named subscription in hidden marks.
/// </summary>
/// <param name="messages">The messages. They may include some before the position.</param>
/// <param name="until">None of them lies after this position.</param>
internal sealed class HandledSlots(MessageFrontier messages, long until)
{
    public static readonly HandledSlots None = new(MessageFrontier.Empty, 0);

    private const string UntilMark = "until";

    public static HandledSlots Of(ActorHandledSlots? stored) => stored is null ? None : new(
        MessageFrontier.Of(stored.Ranges.Select(range => MessageRange.Of(
            new(range.LogHigh, range.LogLow), new SeqRange((long)range.First, (long)range.Last)))),
        (long)stored.Until);

    /// <summary>Returns the form for a snapshot.</summary>
    public static ActorHandledSlots Describe(MessageFrontier entries, long until, long deletedTo) =>
        new()
        {
            Until = (ulong)Math.Max(until, deletedTo),
            DeletedTo = (ulong)deletedTo,
            Ranges =
            {
                entries.Ranges.Select(range => new ActorHandledRange
                {
                    LogHigh = range.Log.High,
                    LogLow = range.Log.Low,
                    First = (ulong)range.Entries.First,
                    Last = (ulong)range.Entries.Last,
                }),
            },
        };

    /// <summary>Reads the marks of a subscription that is at a position.</summary>
    /// <exception cref="StoreException">The store cannot be used.</exception>
    public static async Task<HandledSlots> ReadAsync(
        IEntryStore store, TopicId topic, string subscription, long position,
        CancellationToken stop)
    {
        var name = PrefixOf(subscription) + UntilMark;
        if (StoreFeatures.Of(store).Database is not SharedStore
            || await store.FindReaderAsync(topic, name, stop).ConfigureAwait(false) is not { } until
            || until.Position <= position)
        {
            return None;
        }

        var marks = await new TopicMarks(store, topic).ListAsync(PrefixOf(subscription), stop)
            .ConfigureAwait(false);
        return new(
            MessageFrontier.Of(marks.Where(mark => mark.Name != name).Select(TopicMarks.RangeOf)),
            until.Position);
    }

    /// <summary>A subscription that starts over, or is moved, must get all that follows.</summary>
    /// <exception cref="StoreException">The store cannot be used.</exception>
    public static Task ForgetAsync(
        IEntryStore store, TopicId topic, string subscription, CancellationToken stop) =>
        StoreFeatures.Of(store).Database is SharedStore
            ? new TopicMarks(store, topic).ReplaceAsync(PrefixOf(subscription), [], stop)
            : Task.CompletedTask;

    /// <summary>Returns the form for a subscription.</summary>
    public IEnumerable<ConsumerOffset> ListMarks(string subscription) => messages.IsEmpty ? [] :
    [
        new(PrefixOf(subscription) + UntilMark, until),
        .. messages.Ranges.Select(range => TopicMarks.Of(TopicMarks.Handled, subscription, range)),
    ];

    /// <summary>Whether the reader has handled a whole entry.</summary>
    public bool Covers(DeliveredEntry entry) =>
        Has(entry, Math.Max(0, entry.Entry.PayloadCount - 1));

    /// <summary>Counts the messages at the beginning of an entry that the reader has handled.
    /// </summary>
    public int CountIn(DeliveredEntry entry)
    {
        var count = Covers(entry) ? entry.Entry.PayloadCount : 0;
        while (count < entry.Entry.PayloadCount && Has(entry, count))
        {
            count++;
        }

        return count;
    }

    private static string PrefixOf(string subscription) =>
        TopicMarks.PrefixOf(TopicMarks.Handled, subscription);

    private bool Has(DeliveredEntry entry, int index) => entry.Position <= until
        && messages.Contains(LogKey.Of(entry.Entry.Dot.Log), new(entry.Entry.Dot.Seq, index));
}
