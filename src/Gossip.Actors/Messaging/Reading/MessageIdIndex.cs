namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Finds messages by their message ids, and decides which of them count: those within the window,
/// and in a public topic only those of cluster members. So a stranger cannot suppress a message.
/// </summary>
internal sealed class MessageIdIndex(
    NodeContext node, StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts,
    CarriedTopics topics)
{
    /// <summary>Null for a custom store, in which no id is found.</summary>
    public IMessageIdStore? Store { get; } = storage.Features.MessageIds;

    public MessageIdIndex With(StoreAccess other) => new(node, other, watermarks, facts, topics);

    /// <summary>Returns a finder for one reader.</summary>
    public CopyFinder CopiesIn(TopicId topic) => new(this, storage, watermarks, topic);

    /// <summary>
    /// Returns, for each id, the messages that a publish would repeat. It works while the node
    /// shuts down, because handlers still publish then.
    /// </summary>
    /// <exception cref="GossipException">store-….</exception>
    public async Task<IdentifiedMessage[][]> FindAsync(
        TopicRef topic, UInt128[] hashes, bool ignoresWindow, CancellationToken stop)
    {
        var times = node.Clock.ReadRecentClocks(node.Options.Retention.MessageIdWindow);
        var latest = times.Max();
        try
        {
            var found = Store is null
                ? Array.ConvertAll(hashes, _ => Array.Empty<IdentifiedMessage>())
                : await Store.FindIdsAsync(topic.Id, hashes, IsKnown, stop).ConfigureAwait(false);
            for (var i = 0; i < found.Length && !ignoresWindow; i++)
            {
                foreach (var early in found[i].Where(stored => !IsInWindow(stored)))
                {
                    if (!await HasArrivedRecentlyAsync(topic.Id, early, stop).ConfigureAwait(false))
                    {
                        found[i] = Array.FindAll(found[i], other => other != early);
                    }
                }
            }

            await MessagePositions.AddAsync(storage.Store, found, stop).ConfigureAwait(false);
            if (storage.Features.Database is SharedStore shared && !topic.Name.IsInMemory
                && found.Any(each => each.Any(IsOfOtherNode)))
            {
                await shared.ConfirmOtherSeatsAsync(stop).ConfigureAwait(false);
            }

            return found;
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }

        bool IsOfOtherNode(IdentifiedMessage stored) =>
            stored.Receipt.Dot.Log.Author != node.Self.Did;

        bool IsKnown(IdentifiedMessage stored) =>
            (ignoresWindow || stored.Time > latest || IsInWindow(stored))
            && Counts(topic.Name, stored.Time, stored);

        // The first attempt may have been dated by a clock that was wrong, here or on a member.
        bool IsInWindow(IdentifiedMessage stored) =>
            Array.Exists(times, now => node.Options.Retention.AreInOneIdWindow(now, stored.Time));
    }

    /// <summary>Waits until the entries of some messages are delivered, or for a time.</summary>
    /// <exception cref="GossipException">store-…, stopped, topic-unknown.</exception>
    public async Task WaitForDeliveryAsync(
        TopicId topic, IEnumerable<EntryId> entries, TimeSpan timeout, CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(timeout, node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        try
        {
            foreach (var entry in entries)
            {
                var position = watermarks.Of(topic);
                while (await LocateAsync(entry, stop).ConfigureAwait(false) is { Position: 0 })
                {
                    await watermarks.WaitBeyondAsync(topic, position, either.Token)
                        .ConfigureAwait(false);
                    either.Token.ThrowIfCancellationRequested();
                    position = watermarks.Of(topic);
                }
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The caller looks the messages up again, and sees which are still undelivered.
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }
    }

    /// <summary>
    /// Returns a number that tells this use of a message id from its other uses: the period, one
    /// window long, in which its first known copy was published. Two uses are a window apart, so
    /// their numbers differ also on a node that has no record of the earlier one.
    /// </summary>
    /// <returns>Null if the message has no id that counts.</returns>
    /// <exception cref="GossipException">store-….</exception>
    public async Task<long?> PeriodOfUseAsync(
        TopicName topic, Entry entry, Payload payload, CancellationToken stop)
    {
        var (id, header) = (payload.HeaderOf(Payload.MessageIdHeader), entry.Header);
        if (Store is null || id is null || !Counts(topic, header.Log.Author, header.Time))
        {
            return null;
        }

        var topicId = entry.SignedHeader.Topic;
        var original = RepublishedMessage.OriginalOf(payload, topicId);
        if (OccurrenceId.Of(original) is not null)
        {
            // Its id is never used again.
            return 0;
        }

        var content = IdentifiedMessage.ContentOf(original);
        try
        {
            var found = await Store
                .FindIdsAsync(topicId, [IdentifiedMessage.HashOf(topicId, id)], IsCopy, stop)
                .ConfigureAwait(false);
            var first = found[0].Select(copy => copy.Time).Append(header.Time).Min();
            return first / (long)node.Options.Retention.MessageIdWindow.TotalMilliseconds;
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }

        bool IsCopy(IdentifiedMessage other) =>
            other.Content == content && Counts(topic, header.Time, other);
    }

    /// <summary>Returns the copies of the messages in some slots, also deleted ones.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<ILookup<MessageSlot, IdentifiedMessage>> FindCopiesAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop)
    {
        var name = topics.NameOf(topic);
        return storage.AskAsync(_ => Store!.FindCopiesAsync(
            topic, log, slots, (time, copy) => Counts(name, time, copy), stop));
    }

    /// <summary>Returns the messages with the id of an occurrence, of any content and age.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<IdentifiedMessage[]> FindOccurrenceAsync(
        TopicId topic, string id, CancellationToken stop)
    {
        var name = topics.NameOf(topic);
        var found = await storage.AskAsync(_ => Store!.FindIdsAsync(
                topic, [IdentifiedMessage.HashOf(topic, id)],
                other => Counts(name, other.Receipt.Dot.Log.Author, other.Time), stop))
            .ConfigureAwait(false);
        return found[0];
    }

    /// <summary>Finds the original of a copy; null if there is none on this node.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<WithdrawnOriginal?> FindOriginalAsync(
        TopicId topic, Payload message, CancellationToken stop)
    {
        if (WithdrawnCopy.OriginalIdOf(message, topic) is not var (entry, index)
            || await storage.AskAsync(_ => LocateAsync(entry, stop)).ConfigureAwait(false)
                is not { Dot: var (log, seq) })
        {
            return null;
        }

        var delivery = facts.DeliveryOf(topic);
        var isUnique = delivery?.EndOf(log) <= seq && delivery.ForkOf(log) is null;
        return new(LogKey.Of(log), new(seq, index), isUnique);
    }

    /// <summary>Whether an entry may have a message id that counts.</summary>
    public bool MayHaveIds(TopicId topic, Entry entry) => Store is not null
        && IdentifiedMessage.MayBeIn(entry)
        && Counts(topics.NameOf(topic), entry.Header.Log.Author, entry.Header.Time);

    /// <summary>
    /// Judges a message from the future, which an earlier run has dated by a later clock. The store
    /// moves the times of arrival with the clock, so they still tell the age.
    /// </summary>
    private async Task<bool> HasArrivedRecentlyAsync(
        TopicId topic, IdentifiedMessage message, CancellationToken stop)
    {
        var arrived = await ArrivalTimes
            .FindAsync(storage.Store, topic, message.Receipt.Dot, stop).ConfigureAwait(false);
        return arrived is { } time
            && node.Options.Retention.AreInOneIdWindow(node.Now.UnixMilliseconds, time);
    }

    private Task<StoredEntry?> LocateAsync(EntryId entry, CancellationToken stop) =>
        MessagePositions.LocateAsync(storage.Store, entry, stop);

    private bool Counts(TopicName topic, long time, IdentifiedMessage other) =>
        node.Options.Retention.AreInOneIdWindow(time, other.Time)
        && Counts(topic, other.Receipt.Dot.Log.Author, other.Time);

    /// <summary>In a topic with an owner, only the entries of writers are stored.</summary>
    public bool Counts(TopicName topic, Did author, long time) => !topic.IsPublic
        || author == node.Self.Did || facts.Members.Includes(author, time)
        || node.Options.Members.Contains(author)
        || (storage.Features.Database is SharedStore shared && shared.IsSeat(author));
}
