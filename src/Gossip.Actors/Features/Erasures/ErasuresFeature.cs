using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Finding;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Erasures;

/// <summary>Erases what a caller names: an entry, a message, or all that has a key.</summary>
internal sealed class ErasuresFeature
{
    /// <summary>The messages that an error names for each reason. It counts the others.</summary>
    private const int NamedMax = 10;

    /// <summary>How long other nodes get to erase their dead letters of erased messages.</summary>
    private static readonly TimeSpan LetterWait = TimeSpan.FromSeconds(30);

    private readonly NodeFrame _frame;
    private readonly SeatCatchUp? _seats;
    private readonly DelayedMessages _delayed;
    private readonly MessageEraser _eraser;
    private readonly KeyLookup _keys;
    private readonly LetterErasure _letters;

    public ErasuresFeature(
        NodeFrame frame, Publisher publisher, TopicActorsFeature actors, LatestTopics latest,
        DelayedMessages delayed, KeyLookup keys, SeatUpkeep? seats)
    {
        (_frame, _delayed, _keys, _seats) = (frame, delayed, keys, seats?.CatchUp);
        _eraser = new(frame, publisher, latest, seats?.Deletion);
        _letters = new(frame, actors, _eraser);
        frame.StartJobAt(StartStage.Intake, _letters.Job);
    }

    /// <param name="id">The entry.</param>
    /// <param name="index">The message; null for all.</param>
    /// <param name="force">Whether several messages, or writes of latest values, may go.</param>
    /// <param name="stop">Cancels the wait.</param>
    public async Task EraseAsync(EntryId id, int? index, bool force, CancellationToken stop)
    {
        var name = index is null ? $"entry {id}" : $"message {id}:{index}";
        var entry = await _frame.Storage.AskAsync(store => store.FindAsync(id, stop))
            .ConfigureAwait(false);
        if (entry is null || index >= entry.Header.PayloadCount)
        {
            throw new GossipException(
                GossipErrorCodes.EntryUnknown,
                entry is null
                    ? $"This node does not have {name}. Use a node that has it, or wait until it "
                        + "arrives."
                    : $"There is no {name}. The indexes in that entry are below "
                        + $"{entry.Header.PayloadCount}.");
        }

        if (!EntryValidator.IsErasable(entry.Header))
        {
            throw new GossipException(
                GossipErrorCodes.EraseRefused,
                $"{entry.Dot} cannot be erased because it contains no published messages. It "
                + "records a policy, an erasure or the end of a log, and other entries depend on "
                + "it.");
        }

        var topic = entry.SignedHeader.Topic;
        if (!_frame.Topics.Has(topic))
        {
            throw new GossipException(
                GossipErrorCodes.TopicUnknown,
                $"This node has left the topic of {id}. Join the topic, and then erase the entry.");
        }

        var all = FoundMessages.In(entry, _ => true);
        if (index is null && all.Indexes.Length > 1 && !force)
        {
            throw new GossipException(
                GossipErrorCodes.ForceRequired,
                $"The entry has {all.Indexes.Length} messages, which may have nothing to do with "
                + $"each other. To erase one, give its id, such as {id}:{all.Indexes[0]}. To erase "
                + "all of them, use --force, ?force=true or force: true.");
        }

        var place = new TopicRef(topic, _frame.Topics.NameOf(topic));
        var named = index is { } only ? all with { Indexes = [only] } : all;
        var payloads = entry.PayloadsInPlace.Where((_, i) => named.Indexes.Contains(i)).ToList();
        var scheduled = CompanionTopics.SourceOfSchedules(place.Name) is { } source
            && _frame.Topics.Has(source)
            && payloads.TrueForAll(each => each.HeaderOf(Payload.DueHeader) is not null)
                ? new TopicRef(source, _frame.Topics.NameOf(source))
                : (TopicRef?)null;

        // Schedules go first, because only the message has the id by which a retry finds them.
        var byId = payloads.ToLookup(payload => scheduled is null
            ? payload.HeaderOf(Payload.MessageIdHeader)
            : Schedule.MessageIdIn(payload.HeaderOf(LatestHeaders.Key), payload));
        var left = await EraseDelayedAsync(scheduled ?? place, byId, scheduled is not null, stop)
            .ConfigureAwait(false);
        if (scheduled is null)
        {
            left.AddRange(await _eraser.EraseAsync(place, [named], ValuesIf(force), stop)
                .ConfigureAwait(false));
        }

        if (left is [.., var last])
        {
            throw new GossipException(
                GossipErrorCodes.EraseRefused,
                $"The {(last.Topic == place.Name ? "" : "copy of the ")}{name} cannot be erased. "
                + last.Reason);
        }
    }

    /// <summary>Each step removes what could otherwise reach the place of a later one.</summary>
    public async Task<KeyErasure> EraseKeyAsync(
        TopicRef topic, string key, bool force, CancellationToken stop)
    {
        if (topic.Name.IsInMemory)
        {
            throw new GossipException(
                GossipErrorCodes.TopicInMemory,
                $"'{topic.Name}' is a memory topic, which cannot remember an erasure. Its messages "
                + "expire by themselves, and a purge deletes them sooner.");
        }

        List<Unerased> left = [];
        var rows = await _delayed.Outboxes.EraseAsync(topic.Name, key, stop).ConfigureAwait(false);
        var waiting = await _delayed
            .CancelAllAsync(topic, write => write.Content.HeaderOf(Schedule.KeyHeader) == key, stop)
            .ConfigureAwait(false);
        HashSet<Dot> stored = [];
        var delayed = SchedulesOf(topic) is { } schedules
            ? await EraseInAsync(schedules, LatestWrites.Superseded, _ => true)
                .ConfigureAwait(false)
            : 0;

        // Compaction has left the others only in a snapshot.
        delayed += rows + waiting.Count(write => !stored.Contains(write.Dot));
        var messages = await EraseInAsync(topic, ValuesIf(force), _ => true).ConfigureAwait(false);
        var letters = 0;
        foreach (var place in _letters.ListTopicsOf(topic.Id).ToList())
        {
            // An actor's dead-letter topic can also have the messages of other topics.
            var isOfGroup = GroupId.SourceOf(place.Name) is not null;
            letters += await EraseInAsync(
                    place, LatestWrites.Refused,
                    letter => isOfGroup || DeadLetterFormat.IsLetterOf(topic.Name, letter),
                    waits: true)
                .ConfigureAwait(false);
        }

        var result = new KeyErasure(topic.Name.Value, messages, delayed, letters);
        return left.Count == 0 ? result : throw DescribeIncomplete(result, left);

        async Task<int> EraseInAsync(
            TopicRef place, LatestWrites values, Func<Payload, bool> selects, bool waits = false)
        {
            await (_seats?.CatchUpAsync(place.Id) ?? Task.CompletedTask)
                .WaitAsync(stop).ConfigureAwait(false);
            var found = await _keys.FindAsync(place, key, selects, stop).ConfigureAwait(false);
            var kept = await _eraser.EraseAsync(place, found, values, stop).ConfigureAwait(false);
            if (kept.Count > 0 && waits)
            {
                await WaitForAuthorsAsync(topic.Id, place, key, kept, stop).ConfigureAwait(false);
            }

            stored.UnionWith(found.Select(each => each.Dot));
            left.AddRange(kept);
            return found.Sum(each => each.Indexes.Length)
                - kept.Sum(each => each.Messages.Indexes.Length);
        }
    }

    private static LatestWrites ValuesIf(bool force) =>
        force ? LatestWrites.Forced : LatestWrites.Refused;

    private TopicRef? SchedulesOf(TopicRef topic) =>
        _frame.Topics.Find(CompanionTopics.SchedulesOf(topic.Id).Name);

    /// <summary>
    /// A delayed message is stored as a schedule, and again when it is published. Its id finds one
    /// from the other, and its data tells it from another message that has used that id.
    /// </summary>
    private async Task<List<Unerased>> EraseDelayedAsync(
        TopicRef topic, ILookup<string?, Payload> byId, bool isSchedule, CancellationToken stop)
    {
        var ids = byId.Select(messages => messages.Key).OfType<string>().ToList();
        if (ids.Count == 0 || SchedulesOf(topic) is not { } schedules)
        {
            return [];
        }

        await _delayed.CancelAllAsync(topic, write => IsSame(write.Key, write.Content), stop)
            .ConfigureAwait(false);
        var writes = await _keys
            .ScanAsync(schedules.Id, each => IsSame(each.HeaderOf(LatestHeaders.Key), each), stop)
            .ConfigureAwait(false);
        var left = await _eraser.EraseAsync(schedules, writes, LatestWrites.Superseded, stop)
            .ConfigureAwait(false);
        foreach (var id in isSchedule
            ? await _delayed.FindPublishedAsync(topic, ids, stop).ConfigureAwait(false)
            : [])
        {
            if (await _frame.Storage.AskAsync(store => store.FindAsync(id, stop))
                .ConfigureAwait(false) is { } entry)
            {
                var copy = FoundMessages.In(
                    entry, each => IsSame(each.HeaderOf(Payload.MessageIdHeader), each));
                left.AddRange(await _eraser.EraseAsync(topic, [copy], LatestWrites.Refused, stop)
                    .ConfigureAwait(false));
            }
        }

        return left;

        bool IsSame(string? name, Payload other) => Schedule.MessageIdIn(name, other) is { } id
            && !LatestHeaders.IsDeletion(other)
            && byId[id].Any(message => other.Data.Span.SequenceEqual(message.Data.Span));
    }

    /// <summary>Takes letters off a list when the nodes that have written them erase them.
    /// </summary>
    private async Task WaitForAuthorsAsync(
        TopicId source, TopicRef letters, string key, List<Unerased> kept, CancellationToken stop)
    {
        var due = (await _letters.FindAsync(source, letters.Id, 0, stop).ConfigureAwait(false))
            .Select(letter => letter.Entry).ToHashSet();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var late = Task.Delay(LetterWait, _frame.Node.Time, ended.Token);
        while (true)
        {
            var moved = _frame.Outputs.Watermarks.NextMove(letters.Id);
            var stored = await _keys.FindAsync(letters, key, stop).ConfigureAwait(false);
            kept.RemoveAll(each => !stored.Exists(letter => letter.Entry == each.Messages.Entry));
            if (late.IsCompleted || !kept.Exists(each => due.Contains(each.Messages.Entry)))
            {
                await ended.CancelAsync().ConfigureAwait(false);
                break;
            }

            await Task.WhenAny(moved, late).ConfigureAwait(false);
        }

        foreach (var (index, each) in kept.Index().ToList())
        {
            kept[index] = !due.Contains(each.Messages.Entry) ? each : each with
            {
                Reason = $"{each.Reason} It may be offline. It erases these dead letters by itself "
                    + "when it learns that their messages are erased.",
            };
        }
    }

    private GossipException DescribeIncomplete(KeyErasure result, List<Unerased> left)
    {
        var lines =
            from each in left
            from index in each.Messages.Indexes
            group $"{each.Messages.Entry}:{index}" by (each.Topic, each.Reason) into ids
            let more = ids.Count() - NamedMax
            select $"\n{_frame.Topics.MakeReadable($"In '{ids.Key.Topic}'")}, {ids.Count()}: "
                + $"{ids.Key.Reason}{string.Concat(ids.Take(NamedMax).Select(id => $"\n  {id}"))}"
                + (more > 0 ? $"\n  and {more} more" : "");
        return new GossipException(
            GossipErrorCodes.EraseIncomplete,
            "Some messages with this key remain. Erase the key again on the nodes that have "
            + "written them, or after you have removed the cause. This call has erased "
            + $"{result}.{string.Concat(lines)}");
    }
}
