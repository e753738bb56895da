using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Groups;

namespace Gossip.Actors.Features.Finding;

/// <summary>
/// Tells the story of a partition key: its messages in all topics, what the consumer groups have
/// done with them, and its timers. It writes nothing, and joins no topic. Thread-safe.
/// </summary>
internal sealed class MessageFinder(
    NodeFrame frame, KeyLookup keys, GroupOutcomes outcomes, DelayedMessages delayed)
{
    /// <summary>Far more than a healthy database needs, and less than its commands may take.
    /// </summary>
    private static readonly TimeSpan OutboxWait = TimeSpan.FromSeconds(10);

    public KeyLookup Keys => keys;

    public static MessageFinder Add(NodeFrame frame, GroupsFeature groups, DelayedMessages delayed)
    {
        var keys = new KeyLookup(frame);
        frame.StartJobAt(StartStage.Intake, keys.Job);
        return new(frame, keys, new(frame, keys, groups), delayed);
    }

    /// <param name="query">A partition key, a message id, or the id of a message or an entry.
    /// </param>
    /// <param name="selects">Whether to look in a topic.</param>
    /// <param name="limit">The most messages, and the most timers, to return.</param>
    /// <param name="stop">Cancels the search.</param>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<KeyStory> FindAsync(
        string query, Func<TopicName, bool> selects, int limit, CancellationToken stop)
    {
        var topics = ListTopics(selects);
        List<string> warnings = [];
        var waiting = await ReadTimersAsync(topics, selects, warnings, stop).ConfigureAwait(false);
        var timers = waiting.SelectMany(each => each.Find(query)).ToList();
        var named = await FindByEntryAsync(query, topics, stop).ConfigureAwait(false);
        var (match, key) = (named.Count > 0 ? StoryMatch.Entry : StoryMatch.Key, (string?)query);
        List<FoundMessage> newest = [];
        var count = 0L;
        if (match == StoryMatch.Key)
        {
            // Applications often use the number of an order both as a key and as an id.
            (newest, count) =
                await FindByKeyAsync(query, topics, limit, warnings, stop).ConfigureAwait(false);
            named = await FindByMessageIdAsync(query, topics, stop).ConfigureAwait(false);
        }

        if (match == StoryMatch.Entry || (count == 0 && !timers.Any(t => t.PartitionKey == query)))
        {
            var all = named.Select(message => message.PartitionKey)
                .Concat(timers.Select(timer => timer.PartitionKey)).ToHashSet();
            key = all.Count == 1 ? all.Single() : null;
            match = match == StoryMatch.Entry ? match
                : all.Count > 0 ? StoryMatch.MessageId
                : StoryMatch.None;
            (newest, count) = key is null
                ? ([], 0)
                : await FindByKeyAsync(key, topics, limit, warnings, stop).ConfigureAwait(false);
            timers.AddRange(key is null ? [] : waiting.SelectMany(each => each.Find(key))
                .Where(timer => timer.PartitionKey == key && !timer.IsNamed(query)));
        }

        // What the query names is shown, however many newer messages its key has.
        var total = count + named.Count(message => key is null || message.PartitionKey != key);
        var shown = FoundMessage.InOrder(
            named.Concat(Enumerable.Reverse(newest)).DistinctBy(each => each.Id).Take(limit));
        var due = timers.OrderBy(timer => timer.DueAt).ToList();
        return new(
            match, key, await outcomes.AddAsync(shown, stop).ConfigureAwait(false),
            Math.Max(0, total - shown.Count), [.. due.Take(limit)], Math.Max(0, due.Count - limit),
            warnings.Count == 0 ? null : string.Join(' ', warnings));
    }

    /// <summary>Searches a part of the topics for a text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="selects">Whether to look in a topic.</param>
    /// <param name="cursor">The <see cref="SearchPage.Next"/> of the last part, or null.</param>
    /// <param name="stop">Cancels the search.</param>
    /// <exception cref="GossipException">cursor-invalid, store-…, stopped.</exception>
    public async Task<SearchPage> SearchAsync(
        string text, Func<TopicName, bool> selects, string? cursor, CancellationToken stop)
    {
        var page = await new TextSearch(frame.Storage, frame.Watermarks, ListTopics(selects), text)
            .ContinueAsync(cursor, stop).ConfigureAwait(false);
        var messages = await outcomes.AddAsync(page.Messages, stop).ConfigureAwait(false);
        return page with { Messages = messages };
    }

    private List<TopicRef> ListTopics(Func<TopicName, bool> selects) =>
        [.. frame.Topics.All.Where(t => selects(t.Name) && frame.Topics.IsReady(t.Name))];

    /// <summary>
    /// The application's database may be the cause that an operator is looking for, so its failure
    /// must not hide the messages.
    /// </summary>
    private async Task<List<WaitingMessages>> ReadTimersAsync(
        List<TopicRef> topics, Func<TopicName, bool> selects, List<string> warnings,
        CancellationToken stop)
    {
        OutboxTimer[] rows = [];
        using var late = new CancellationTokenSource(OutboxWait, frame.Node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        try
        {
            rows = await delayed.ListRowsAsync(topic: null, either.Token).AbandonOn(either.Token)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            var cause = late.IsCancellationRequested ? "no answer" : e.GetType().Name;
            warnings.Add("The delayed messages in the application's outboxes are missing, because "
                + $"they cannot be read ({cause}).");
        }

        var byTopic = rows.Where(row => selects(row.Topic)).ToLookup(row => row.Topic);
        List<WaitingMessages> lists = [];
        foreach (var topic in topics.Select(t => t.Name).Union(byTopic.Select(own => own.Key)))
        {
            try
            {
                lists.Add(await delayed.ReadWaitingAsync(topic, byTopic[topic], stop)
                    .ConfigureAwait(false));
            }
            catch (GossipException e)
            {
                warnings.Add($"The delayed messages of '{topic}' cannot be read ({e.Code}).");
            }
        }

        return lists;
    }

    /// <summary>Returns the newest messages with a key, the oldest first, and a count.</summary>
    private async Task<(List<FoundMessage> Newest, long Count)> FindByKeyAsync(
        string key, List<TopicRef> topics, int limit, List<string> warnings,
        CancellationToken stop)
    {
        List<FoundMessage> newest = [];
        var count = 0L;
        foreach (var topic in topics)
        {
            Queue<FoundMessage> last = [];
            Dictionary<MessageReference, FoundMessage> undelivered = [];
            if (!await keys.VisitAsync(topic, key, Keep, stop).ConfigureAwait(false))
            {
                warnings.Add(
                    $"The key has more than {keys.VisitMax} entries in '{topic.Name}', so its "
                    + "oldest messages there are not counted.");
            }

            var orphans = await outcomes.FindOrphansAsync(topic, key, stop).ConfigureAwait(false);
            count += undelivered.Count + orphans.Count;
            newest = FoundMessage.InOrder([.. newest, .. last, .. undelivered.Values, .. orphans]);
            newest.RemoveRange(0, Math.Max(0, newest.Count - limit));

            void Keep(FoundMessage message)
            {
                if (message.Position == 0)
                {
                    undelivered[message.Id] = message.Detach();
                    return;
                }

                undelivered.Remove(message.Id);
                last.Enqueue(message.Detach());
                count++;
                if (last.Count > limit)
                {
                    last.Dequeue();
                }
            }
        }

        return (newest, count);
    }

    private async Task<List<FoundMessage>> FindByEntryAsync(
        string query, List<TopicRef> topics, CancellationToken stop)
    {
        // An id is too long to type, so it often arrives with a space or a line end.
        var one = MessageReference.Parse(query.Trim());
        var id = one?.Entry ?? (EntryId.TryParse(query.Trim(), out var all) ? all : null);
        var found = id is { } entry
            ? await ReadAsync(entry, topics, _ => true, stop).ConfigureAwait(false)
            : [];
        return found.FindAll(message => message.Id == (one ?? message.Id));
    }

    private async Task<List<FoundMessage>> FindByMessageIdAsync(
        string id, List<TopicRef> topics, CancellationToken stop)
    {
        List<FoundMessage> found = [];
        if (frame.Storage.Features.MessageIds is not { } index)
        {
            return found;
        }

        foreach (var topic in topics)
        {
            UInt128[] hashes = [IdentifiedMessage.HashOf(topic.Id, id)];
            var copies = await frame.Storage
                .AskAsync(_ => index.FindIdsAsync(topic.Id, hashes, _ => true, stop))
                .ConfigureAwait(false);
            foreach (var entry in copies[0].Select(copy => copy.Receipt.Entry).Distinct())
            {
                found.AddRange(await ReadAsync(
                        entry, [topic], each => each.HeaderOf(Payload.MessageIdHeader) == id, stop)
                    .ConfigureAwait(false));
            }
        }

        return found;
    }

    /// <summary>Returns nothing unless the entry is in one of the topics.</summary>
    private Task<List<FoundMessage>> ReadAsync(
        EntryId id, List<TopicRef> topics, Func<Payload, bool> selects, CancellationToken stop) =>
        frame.Storage.AskAsync<List<FoundMessage>>(async store =>
        {
            if (await MessagePositions.LocateAsync(store, id, stop).ConfigureAwait(false)
                    is not { } place
                || topics.FindAll(topic => topic.Id == place.Topic) is not [var topic]
                || await store.FindAsync(id, stop).ConfigureAwait(false) is not { } entry)
            {
                return [];
            }

            // A withdrawn entry still has the position at which it was once delivered.
            var isDelivered = await new TopicReader(frame.Storage, frame.Watermarks, topic.Id)
                .FindAsync(place.Position, stop).ConfigureAwait(false) is not null;
            return FoundMessage.In(topic, new(isDelivered ? place.Position : 0, entry), selects)
                .ConvertAll(message => message.Detach());
        });
}

/// <summary>What a query has named.</summary>
internal enum StoryMatch
{
    None,
    Key,

    /// <summary>The id that a publisher has given, or the key of a delay.</summary>
    MessageId,

    /// <summary>The id of an entry, or of one of its messages.</summary>
    Entry,
}

/// <summary>The answer of <see cref="MessageFinder.FindAsync"/>.</summary>
/// <param name="Match">What the query has named.</param>
/// <param name="Key">The partition key; null if that has none, or several.</param>
/// <param name="Messages">The messages, the oldest first.</param>
/// <param name="Omitted">The number of further messages.</param>
/// <param name="Timers">The delayed messages, the earliest first.</param>
/// <param name="OmittedTimers">The number of later ones.</param>
/// <param name="Warning">Says what could not be searched.</param>
internal sealed record KeyStory(
    StoryMatch Match, string? Key, List<FoundMessage> Messages, long Omitted,
    List<WaitingMessage> Timers, int OmittedTimers, string? Warning);
