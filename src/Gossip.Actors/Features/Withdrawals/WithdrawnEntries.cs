using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>
/// Reads the withdrawn entries of a topic, finds their messages that have no copy yet, and
/// publishes copies.
/// </summary>
internal sealed class WithdrawnEntries(
    IEntryStore store, TopicRef topic, IWithdrawalHost host, TimeSpan idWindow)
{
    /// <summary>A page also has to fit a frame, when it is returned to its author.</summary>
    private const int PageBytes = 256 * 1024;

    private const int PageEntries = 256;

    private readonly IMessageIdStore? _ids = StoreFeatures.Of(store).MessageIds;

    public async IAsyncEnumerable<List<Found>> ReadPagesAsync(
        WithdrawnLog log, IntervalSet slots, [EnumeratorCancellation] CancellationToken stop)
    {
        while (!slots.IsEmpty)
        {
            var page = await store
                .ReadAsync(topic.Id, log.Log, slots[0], PageEntries, PageBytes, stop)
                .ConfigureAwait(false);
            var last = page.IsEmpty ? slots[0].Last : page[^1].Header.Seq;
            slots = slots.Except(IntervalSet.UpTo(last));
            if (!page.IsEmpty)
            {
                yield return await FindUncopiedAsync(page, IsOfFork, stop).ConfigureAwait(false);
            }
        }

        bool IsOfFork(Entry entry) => log.CauseOf(entry.Header.Seq) == WithdrawalCause.Fork;
    }

    /// <summary>Returns each entry with those of its messages that have no copy.</summary>
    public async Task<List<Found>> FindUncopiedAsync(
        IEnumerable<Entry> entries, Predicate<Entry> isOfFork, CancellationToken stop)
    {
        var found = new List<Found>();
        foreach (var entry in entries)
        {
            var messages = WithdrawalRules.MessagesIn(entry, topic.Name)
                .Select(item => Describe(item.Id, item.Message)).ToList();
            if (_ids is not null && messages.Count > 0)
            {
                var copies = await FindCopiesAsync(entry, messages, stop).ConfigureAwait(false);
                if (isOfFork(entry) && IdentifiedMessage.MayBeIn(entry))
                {
                    copies = await WithoutRetriesAsync(copies, stop).ConfigureAwait(false);
                }

                var copied = copies.Select(copy => (copy.IdHash, copy.Content)).ToHashSet();
                messages.RemoveAll(message => copied.Contains(message.Identity));
            }

            found.Add(new(entry, messages));
        }

        return found;
    }

    /// <summary>Applies the erasure that this node knows, which a holder may have missed.</summary>
    /// <returns>Null if nothing is left.</returns>
    public async Task<Entry?> FindRestAsync(Entry entry, CancellationToken stop)
    {
        var slots = await store.LookUpErasuresAsync(topic.Id, [entry.Dot], stop)
            .ConfigureAwait(false);
        return slots.Any(slot => slot.Held == entry.Id && !slot.HasPayloads) ? null
            : slots is not [{ Recorded: { } erasure }] || erasure.Entry != entry.Id ? entry
            : erasure.IsPartial ? erasure.ApplyTo(entry)
            : null;
    }

    /// <summary>Publishes the copies in their order, with as few commits as possible.</summary>
    /// <exception cref="GossipException">payload-too-large, or an error of a publish.</exception>
    public async Task PublishAsync(IEnumerable<Uncopied> messages, CancellationToken stop)
    {
        var copies = messages.Select(message => message.Copy).ToList();
        while (copies.Count > 0)
        {
            if (!default(PayloadListSize).With([copies[0]]).FitsEntry)
            {
                throw new GossipException(
                    GossipErrorCodes.PayloadTooLarge,
                    $"A withdrawn message of topic '{topic.Name}' is too large for the headers of "
                    + "a copy. Export the messages, publish that one yourself, and discard it.");
            }

            var count = PayloadListSize.CountForEntry(CollectionsMarshal.AsSpan(copies));
            await host.PublishAsync(topic.Id, [.. copies.Take(count)], stop).ConfigureAwait(false);
            copies.RemoveRange(0, count);
        }
    }

    /// <summary>
    /// A message with the same id and content is a copy, whoever wrote it, unless it belongs to an
    /// earlier use of that id. It counts only once it is delivered, because the entries before it
    /// may never arrive.
    /// </summary>
    private async Task<List<IdentifiedMessage>> FindCopiesAsync(
        Entry entry, List<Uncopied> messages, CancellationToken stop)
    {
        var wanted = messages.Select(message => message.Identity).ToHashSet();
        var oldest = entry.Header.Time - (long)idWindow.TotalMilliseconds;
        UInt128[] hashes = [.. wanted.Select(identity => identity.IdHash).Distinct()];
        var found = await _ids!.FindIdsAsync(topic.Id, hashes, IsCopy, stop).ConfigureAwait(false);
        await MessagePositions.AddAsync(store, found, stop).ConfigureAwait(false);
        return [.. found.SelectMany(copies => copies).Where(copy => !copy.IsUndelivered)];

        // The original is found too until its withdrawal is stored. The id of a copy that the
        // library has given is never used again, so a wrong clock does not matter there.
        bool IsCopy(IdentifiedMessage other) => other.Receipt.Entry != entry.Id
            && wanted.Contains((other.IdHash, other.Content))
            && (other.Time >= oldest || !IdentifiedMessage.MayBeIn(entry));
    }

    /// <summary>
    /// Leaves out the messages that a caller has published with the same id. A consumer group may
    /// have passed over those, because its progress in the other branch looked like the original's.
    /// </summary>
    private async Task<List<IdentifiedMessage>> WithoutRetriesAsync(
        List<IdentifiedMessage> messages, CancellationToken stop)
    {
        var copies = new List<IdentifiedMessage>();
        foreach (var inEntry in messages.GroupBy(message => message.Receipt.Dot))
        {
            var (log, seq) = inEntry.Key;
            var stored = await store.ReadAsync(topic.Id, log, new(seq, seq), 1, PageBytes, stop)
                .ConfigureAwait(false);

            // What was deleted or erased must not come back.
            var payloads = stored.IsEmpty ? [] : stored[0].PayloadsInPlace;
            copies.AddRange(inEntry.Where(message => payloads.IsEmpty
                || payloads[message.Receipt.Index].IsErased
                || WithdrawnCopy.IsCopy(payloads[message.Receipt.Index], topic.Id)));
        }

        return copies;
    }

    private Uncopied Describe(MessageReference id, Payload message)
    {
        var copy = WithdrawnCopy.Of(message, id, topic.Id);
        var idHash = IdentifiedMessage.HashOf(topic.Id, copy.HeaderOf(Payload.MessageIdHeader)!);
        return new(id, message, copy, (idHash, IdentifiedMessage.ContentOf(copy)));
    }

    /// <summary>A withdrawn entry, and those of its messages that have no copy.</summary>
    public sealed record Found(Entry Entry, List<Uncopied> Messages);

    /// <summary>A withdrawn message, its copy, and how the store would index that copy.</summary>
    public sealed record Uncopied(
        MessageReference Id, Payload Original, Payload Copy,
        (UInt128 IdHash, UInt128 Content) Identity);
}
