namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Finds the messages that the dead letters of a group name, and replaces those that retention has
/// deleted. It serves one call, and is not thread-safe.
/// </summary>
internal sealed class DeadLetterOriginals(
    GroupId group, StoreAccess storage, CarriedTopics topics, GroupTopicReader reader,
    DeliveryWatermarks watermarks, Publisher publisher, GroupCatchUp catchUp,
    WorkerHoldings workers)
{
    private const int LettersPerRead = 64;

    /// <summary>Each entry is read once, however many of its messages have failed.</summary>
    private readonly Dictionary<EntryId, Original> _originals = [];

    /// <summary>The last page of dead letters, which are asked for in their order.</summary>
    private (DeliveredEntry[] Page, long Removals) _letters = ([], 0);

    private ILookup<EntryId, Erasure>? _erased;
    private long _removals;

    /// <summary>
    /// Returns a message with its copies, because a copy that counts as handled would hide it.
    /// Returns null if this node lacks the message, the workers may lack it, or it was erased.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<List<MessageRange>?> FindAsync(FailedMessage failed, CancellationToken stop)
    {
        var id = failed.Id;
        if (await OriginalOfAsync(id, stop).ConfigureAwait(false) is not { } entry
            || !await CanWorkersReadAsync(entry, failed, stop).ConfigureAwait(false))
        {
            return null;
        }

        var slot = new MessageSlot(entry.Dot.Seq, id.Index);
        return
        [
            MessageRange.Of(LogKey.Of(entry.Dot.Log), slot, entry.Messages),
            .. entry.Copies?[id.Index].Select(copy => copy.Range) ?? [],
        ];
    }

    /// <summary>Whether the group would pass over the message instead of running it.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<bool> HasExpiredAsync(FailedMessage failed, CancellationToken stop) =>
        await LetterOfAsync(failed, stop).ConfigureAwait(false) is { Payloads: [var letter, ..] }
        && reader.Expiry.HasExpired(DeadLetterFormat.ExpiryOf(letter));

    /// <summary>
    /// Whether retention may delete a message before it runs, because no worker runs and retention
    /// is at work in the topic. A copy is new, so it is kept for as long as any new message.
    /// </summary>
    public async Task<bool> MayDeleteBeforeRunAsync(CancellationToken stop) =>
        !workers.HasWorkers && await HasDeletedAnyAsync(stop).ConfigureAwait(false);

    /// <summary>
    /// Publishes the copy in a dead letter for the group, if the workers may not get the original.
    /// Returns false if the original was erased or has yet to arrive, if the letter has no copy, or
    /// if this node or the letter's author may not write to the topic.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<bool> TryRepublishAsync(FailedMessage failed, CancellationToken stop)
    {
        if (!await NeedsCopyAsync(failed, stop).ConfigureAwait(false))
        {
            return false;
        }

        if (await LetterOfAsync(failed, stop).ConfigureAwait(false)
                is not { Payloads: [var letter, ..] } entry
            || !MayWrite(entry.Entry.Header.Log.Author)
            || DeadLetterFormat.MessageOf(letter, group) is not { } message)
        {
            return false;
        }

        try
        {
            // The caller must learn of the publish to close the letter, so it cannot cancel.
            await publisher.PublishAsync(group.Topic, [message], new(), CancellationToken.None)
                .ConfigureAwait(false);
            return true;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.WriteRefused)
        {
            return false;
        }
    }

    /// <summary>
    /// A member that may only read a topic can still write dead letters, with any content. Nothing
    /// proves that the content was ever in the topic, so it must not enter under this node's name.
    /// </summary>
    private bool MayWrite(Did author) =>
        topics.NameOf(group.Topic).IsPublic || topics.WritersOf(group.Topic).Allow(author);

    private Task<Entry?> EntryOfAsync(MessageReference id, CancellationToken stop) =>
        storage.AskAsync(store => store.FindAsync(id.Entry, stop));

    /// <summary>Returns null unless this node has the message in the group's topic.</summary>
    private async Task<Original?> OriginalOfAsync(MessageReference id, CancellationToken stop)
    {
        var removals = watermarks.RemovalsOf(group.Topic);
        if (!_originals.TryGetValue(id.Entry, out var original) || original.Removals != removals)
        {
            if (await EntryOfAsync(id, stop).ConfigureAwait(false) is not { } entry
                || entry.SignedHeader.Topic != group.Topic || entry.PayloadCount == 0)
            {
                return null;
            }

            var copies = await reader.CopiesOfAsync(group.Topic, entry, stop).ConfigureAwait(false);
            _originals[id.Entry] = original =
                new(entry.Dot, entry.PayloadCount, copies, removals, Erasure.Of(entry));
        }

        return id.Index < original.Messages && original.Erasure?.Covers(id.Index) != true
            ? original
            : null;
    }

    private async Task<DeliveredEntry?> LetterOfAsync(FailedMessage failed, CancellationToken stop)
    {
        var letters = topics.DeadLetterTopicOf(group).Id;
        var removals = watermarks.RemovalsOf(letters);
        if (removals != _letters.Removals || FindInPage() is null)
        {
            var page = await storage.AskAsync(store => store.ReadDeliveredAsync(
                letters, failed.Position - 1, LettersPerRead, TopicReader.DefaultPageBytes, stop))
                .ConfigureAwait(false);
            _letters = ([.. page], removals);
        }

        return FindInPage();

        DeliveredEntry? FindInPage() =>
            Array.Find(_letters.Page, letter => letter.Position == failed.Position);
    }

    /// <summary>The author of the dead letter has run a worker, and may do so again.</summary>
    private async Task<bool> CanWorkersReadAsync(
        Original entry, FailedMessage failed, CancellationToken stop) => workers.HasWorkers
        ? await workers.CanAnyWorkerReadAsync(entry.Dot, stop).ConfigureAwait(false)
        : await LetterOfAsync(failed, stop).ConfigureAwait(false) is { } letter
            && await workers.CanNextWorkerReadAsync(entry.Dot, letter.Entry.Header.Log.Author, stop)
                .ConfigureAwait(false);

    /// <summary>Whether this node has deleted a message, or the workers may not get it.</summary>
    private async Task<bool> NeedsCopyAsync(FailedMessage failed, CancellationToken stop)
    {
        var id = failed.Id;
        var isAtRisk = await OriginalOfAsync(id, stop).ConfigureAwait(false) is { } entry
            && (await MayDeleteBeforeRunAsync(stop).ConfigureAwait(false)
                || !await CanWorkersReadAsync(entry, failed, stop).ConfigureAwait(false));
        if (!isAtRisk && !await HasDeletedAnyAsync(stop).ConfigureAwait(false))
        {
            return false;
        }

        if (_erased is null)
        {
            // A new node can get a dead letter before the erasure of its message.
            await catchUp.WaitAsync(group, stop).ConfigureAwait(false);
        }

        var needsCopy = isAtRisk || await EntryOfAsync(id, stop).ConfigureAwait(false) is null;

        // A message that is erased during a long retry must not look deleted.
        var removals = watermarks.RemovalsOf(group.Topic);
        if (_erased is null || removals != _removals)
        {
            (_erased, _removals) = (await ReadErasedAsync(stop).ConfigureAwait(false), removals);
        }

        return needsCopy && !_erased[id.Entry].Any(erasure => erasure.Covers(id.Index));
    }

    /// <summary>
    /// Whether peers had deleted entries before this node got them, or it has deleted some itself.
    /// It asks the store about the latter, because the node's facts follow a deletion with a delay.
    /// </summary>
    private async Task<bool> HasDeletedAnyAsync(CancellationToken stop) =>
        !reader.Delivered(group.Topic).Except(reader.Readable(group.Topic)).IsEmpty
        || await storage.AskAsync(store => store.HistoryAsync(group.Topic, stop))
            .ConfigureAwait(false) is { Forgotten: > 0 };

    /// <summary>An erasure outlasts retention, but only its slot finds it, not its id.</summary>
    private Task<ILookup<EntryId, Erasure>> ReadErasedAsync(CancellationToken stop) =>
        storage.AskAsync(store => ErasureReader.ReadAllAsync(store, group.Topic, stop)
            .ToLookupAsync(erasure => erasure.Entry, cancellationToken: stop).AsTask());

    /// <summary>An entry without its payloads, as of a count of the topic's removals.</summary>
    private sealed record Original(
        Dot Dot, int Messages, ILookup<int, MessageCopy>? Copies, long Removals, Erasure? Erasure);
}
