using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Selection;

/// <summary>
/// Finds the copies of the messages that one reader reads. It asks the store about many entries at
/// once, and not at all about entries without message ids. Not thread-safe.
/// </summary>
internal sealed class CopyFinder(
    MessageIdIndex index, StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic)
{
    /// <summary>About so many messages share a query, which then takes milliseconds.</summary>
    private const int MessagesAhead = 512;

    /// <summary>A topic can have a million logs, of which few are read at the same time.</summary>
    private const int LogsMax = 256;

    private readonly Dictionary<LogId, Answer> _answers = [];

    /// <summary>Returns the copies of each message of an entry; null if none has any.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public ValueTask<ILookup<int, MessageCopy>?> FindAsync(
        DeliveredEntry entry, ImmutableArray<Payload> messages, CancellationToken stop) =>
        index.MayHaveIds(topic, entry.Entry) ? LookUpAsync(entry, messages, stop) : default;

    /// <summary>Returns the withdrawn originals of the messages of an entry, by their index.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<WithdrawnOriginal?[]> FindOriginalsAsync(
        ImmutableArray<Payload> messages, CancellationToken stop)
    {
        var originals = new WithdrawnOriginal?[messages.Length];
        for (var i = 0; i < originals.Length; i++)
        {
            originals[i] =
                await index.FindOriginalAsync(topic, messages[i], stop).ConfigureAwait(false);
        }

        return originals;
    }

    private async ValueTask<ILookup<int, MessageCopy>?> LookUpAsync(
        DeliveredEntry entry, ImmutableArray<Payload> messages, CancellationToken stop)
    {
        var (log, seq) = entry.Entry.Dot;
        if (!_answers.TryGetValue(log, out var answer) || entry.Position > answer.Through
            || seq < answer.Slots.First || seq > answer.Slots.Last)
        {
            if (_answers.Count == LogsMax)
            {
                _answers.Clear();
            }

            // An entry without a position was looked up alone, so no reader goes on from it.
            var ahead = entry.Position == 0 ? 0 : MessagesAhead / entry.Entry.PayloadCount;
            var last = Math.Min(Dot.SeqMax, seq + ahead);
            var (slots, through) = (new SeqRange(seq, last), watermarks.Of(topic));
            _answers[log] = answer = new(
                slots,
                through,
                await index.FindCopiesAsync(topic, log, slots, stop).ConfigureAwait(false));
        }

        if (answer.Copies.Count == 0 && messages.All(message => OccurrenceId.Of(message) is null))
        {
            return null;
        }

        List<(int Index, MessageCopy Copy)> copies = [];
        Dictionary<EntryId, (long Position, Entry? Entry)> places = [];
        for (var i = 0; i < messages.Length; i++)
        {
            var others = answer.Copies[new(seq, i)].Select(copy => copy.Receipt);
            var occurrence = OccurrenceId.Of(messages[i]);
            if (occurrence is not null)
            {
                var all = await index.FindOccurrenceAsync(topic, occurrence, stop)
                    .ConfigureAwait(false);
                others = others
                    .Concat(all.Select(copy => copy.Receipt).Where(copy => copy.Dot.Log != log))
                    .DistinctBy(copy => (copy.Dot, copy.Index));
            }

            foreach (var other in others)
            {
                if (!places.TryGetValue(other.Entry, out var place))
                {
                    place = await LocateAsync(other.Entry, stop).ConfigureAwait(false);
                    places.Add(other.Entry, place);
                }

                if (place.Entry is { } held && !held.HasErased(other.Index) && (occurrence is null
                    || OccurrenceId.Of(held.PayloadsInPlace[other.Index]) == occurrence))
                {
                    copies.Add((i, new(other.Dot, other.Index, place.Position)));
                }
            }
        }

        return copies.Count == 0 ? null : copies.ToLookup(pair => pair.Index, pair => pair.Copy);
    }

    /// <summary>
    /// Returns no entry if it was deleted, erased or is not delivered. A reader may have gone past
    /// such an entry without getting its messages.
    /// </summary>
    private async Task<(long, Entry?)> LocateAsync(EntryId entry, CancellationToken stop) =>
        await storage.AskAsync(store => store.LocateAsync(entry, entry, 1, stop))
                .ConfigureAwait(false) is [{ Position: > 0 and var position }]
        && await new TopicReader(storage, watermarks, topic).FindAsync(position, stop)
            .ConfigureAwait(false) is { IsErased: false } found
            ? (position, found)
            : default;

    /// <summary>The copies for some slots, as of the time when a position was the newest.</summary>
    private sealed record Answer(
        SeqRange Slots, long Through, ILookup<MessageSlot, IdentifiedMessage> Copies);
}
