using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Finding;

/// <summary>
/// Works out what the consumer groups have done with messages, from their states and their dead
/// letters. It writes nothing, and joins no topic. Thread-safe.
/// </summary>
internal sealed class GroupOutcomes(NodeFrame frame, KeyLookup keys, GroupsFeature groups)
{
    /// <summary>Returns the messages with the outcome in each group of their topics.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<List<FoundMessage>> AddAsync(
        List<FoundMessage> messages, CancellationToken stop)
    {
        var outcomes = messages.ToDictionary(each => each.Id, _ => new List<GroupOutcome>());
        foreach (var topic in messages.GroupBy(message => message.Topic.Id))
        {
            foreach (var view in ViewsIn(topic.Key))
            {
                var own = topic.Where(m => (m.Retry?.Group ?? view.Id.Name) == view.Id.Name)
                    .ToList();
                var (letters, unread) =
                    await ReadLettersAsync(view, own, stop).ConfigureAwait(false);
                var failures = await ReadFailuresAsync(view, own, stop).ConfigureAwait(false);
                var story = new GroupStory(view, own, letters, failures, groups.Reader.Expiry)
                {
                    AreWorkersKnown = groups.Calls.KnowsWorkers,
                    WithUnreadLetters = unread,
                };
                foreach (var message in own)
                {
                    if (story.OutcomeOf(message) is { } outcome)
                    {
                        outcomes[message.Id].Add(outcome);
                    }
                }
            }
        }

        return messages.ConvertAll(message => message with { Groups = outcomes[message.Id] });
    }

    /// <summary>Finds the messages with a key of which only an open dead letter is left.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<List<FoundMessage>> FindOrphansAsync(
        TopicRef topic, string key, CancellationToken stop)
    {
        Dictionary<MessageReference, FoundMessage> open = [];
        foreach (var view in ViewsIn(topic.Id))
        {
            await VisitLettersAsync(view, key, (id, letter) =>
            {
                if (IsOpen(view, letter) && DeadLetterFormat.MessageOf(letter.Payload, view.Id)
                    is { } copy)
                {
                    var message = RepublishedMessage.OriginalOf(copy, topic.Id);
                    open[id] = new FoundMessage(topic, id, 0, letter.Header, message)
                    {
                        Note = "This node does not have the message. This is the copy in its dead "
                            + "letter, with the time and the author of that letter.",
                    }.Detach();
                }
            }, stop).ConfigureAwait(false);
        }

        return open.Count == 0 ? [] : await frame.Storage.AskAsync(async store =>
        {
            foreach (var id in open.Keys.ToList())
            {
                if (await MessagePositions.LocateAsync(store, id.Entry, stop).ConfigureAwait(false)
                    is not null)
                {
                    open.Remove(id);
                }
            }

            // A dead letter outlives its erased message while the node that wrote it is offline.
            var erased = open.Count == 0 ? [] : await ErasureReader
                .ReadAllAsync(store, topic.Id, stop)
                .SelectMany(erasure => open.Keys
                    .Where(id => id.Entry == erasure.Entry && erasure.Covers(id.Index)))
                .ToListAsync(stop).ConfigureAwait(false);
            return open.Values.ExceptBy(erased, message => message.Id).ToList();
        }).ConfigureAwait(false);
    }

    private static bool IsOpen(GroupView view, FoundMessage letter) => !view.State.Epoch.SentBack
        .Contains(LogKey.Of(letter.Header.Log), new(letter.Header.Seq, 0));

    /// <summary>The letter of a message that nearly fills an entry has no copy, and so no key.
    /// </summary>
    private static string? KeyOfLetter(FoundMessage message) =>
        message.Bytes + message.Payload.Headers.Sum(h => 3L * (h.Key.Length + h.Value.Length))
            < ProtocolLimits.PayloadListBytesMax / 2
            ? message.PartitionKey
            : null;

    private IEnumerable<GroupView> ViewsIn(TopicId topic) => groups.Directory.In(topic)
        .Select(group => group.View).Where(view => view.State.Exists)
        .OrderBy(view => view.Id.Name, StringComparer.Ordinal);

    private TopicRef? LettersOf(GroupView view) =>
        groups.DeadLetters.TopicOf(view.Id) is var topic && frame.Topics.IsReady(topic.Name)
            ? topic
            : null;

    /// <summary>Returns false if the group may have other letters with the key.</summary>
    private Task<bool> VisitLettersAsync(
        GroupView view, string? key, Action<MessageReference, FoundMessage> visit,
        CancellationToken stop)
    {
        return LettersOf(view) is { } topic
            ? keys.VisitAsync(topic, key, VisitLetter, stop)
            : Task.FromResult(!view.Id.ExpectsDeadLetters);

        void VisitLetter(FoundMessage letter)
        {
            if (letter is { Position: > 0, Id.Index: 0 }
                && DeadLetterFormat.ReferenceIn(letter.Payload) is { } id)
            {
                visit(id, letter);
            }
        }
    }

    /// <summary>Also returns the messages that can have dead letters which were not read.</summary>
    private async Task<(ILookup<MessageReference, GroupStory.Letter>, HashSet<MessageReference>)>
        ReadLettersAsync(GroupView view, List<FoundMessage> messages, CancellationToken stop)
    {
        // Each lookup also reads up to a page that is not indexed, so one scan can be cheaper.
        var lookups = messages.Select(KeyOfLetter).Distinct().Count();
        var scans = frame.Watermarks.Of(groups.DeadLetters.TopicOf(view.Id).Id)
            < Math.Min(keys.VisitMax, (lookups - 1L) * TopicReader.DefaultPageEntries);
        List<(MessageReference Id, GroupStory.Letter Letter)> found = [];
        HashSet<MessageReference> unread = [];
        foreach (var sought in messages.GroupBy(m => scans ? null : KeyOfLetter(m), m => m.Id))
        {
            var wanted = sought.ToHashSet();
            if (!await VisitLettersAsync(view, sought.Key, Keep, stop).ConfigureAwait(false))
            {
                unread.UnionWith(wanted);
            }

            void Keep(MessageReference id, FoundMessage letter)
            {
                if (wanted.Contains(id))
                {
                    var (attempts, error) = DeadLetterFormat.FailureIn(letter.Payload);
                    found.Add((id, new(IsOpen(view, letter), letter.Header.Time, attempts, error)));
                }
            }
        }

        return (found.ToLookup(each => each.Id, each => each.Letter), unread);
    }

    /// <summary>Reads the failures in the buckets of the messages that are unfinished.</summary>
    private async Task<List<GroupStory.Failure>> ReadFailuresAsync(
        GroupView view, List<FoundMessage> messages, CancellationToken stop)
    {
        var unfinished = messages.Where(m => !GroupStory.IsIn(view.State.Progress, view.Id, m))
            .ToList();
        var buckets = unfinished.Select(each => GroupStory.BucketOf(view.Id, each)).ToHashSet();
        var records = view.State.Records.All
            .Select((record, bucket) => buckets.Contains(bucket) ? record : BucketRecord.None);
        List<GroupStory.Failure> failures = [];
        await foreach (var failing in groups.Failing
            .ReadAsync(view.Id.Topic, view.State with { Records = new([.. records]) }, stop)
            .ConfigureAwait(false))
        {
            if (MessageReference.Parse(failing.Id) is { } id
                && unfinished.Exists(message => message.PartitionKey == failing.PartitionKey)
                && await frame.Storage
                    .AskAsync(store => MessagePositions.LocateAsync(store, id.Entry, stop))
                    .ConfigureAwait(false) is { } place)
            {
                failures.Add(new(id, place.Position, failing));
            }
        }

        return failures;
    }
}
