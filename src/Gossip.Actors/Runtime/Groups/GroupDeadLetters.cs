using System.Globalization;
using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Writes the dead letters of consumer groups, and finds the messages they name.</summary>
internal sealed class GroupDeadLetters(
    NodeContext node, StoreAccess storage, CarriedTopics topics, TopicAdministration administration,
    Publisher publisher, GroupTopicReader reader)
{
    /// <summary>Every status names the messages last sent back, in up to 35 bytes each.</summary>
    public const int SentBackMax = 1000;

    private const string Prefix = "dead-letter-";
    private const string IdHeader = Prefix + "id";

    /// <summary>Enough for the type and the message of an exception.</summary>
    private const int ErrorLengthMax = 1000;

    private Task _lastWrite = Task.CompletedTask;

    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public Task JoinAsync(GroupId group) => topics.IsReady(group.DeadLetterTopic.Name)
        ? Task.CompletedTask
        : administration.JoinAsync(group.DeadLetterTopic, null, node.Stopping);

    /// <summary>A failure is not reported here, because every use of the topic joins it.</summary>
    public async Task TryJoinAsync(GroupId group) => await Task.Run(() => JoinAsync(group))
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>
    /// Called by the actor only. Dead letters are written one after the other, so that each has an
    /// entry of its own and they can be counted without being read.
    /// </summary>
    /// <returns>Handled if the dead letter is durable.</returns>
    public Task<DeliveryOutcome> WriteAsync(GroupId group, GroupDelivery delivery, string error)
    {
        var write = WriteAfterAsync(_lastWrite, group, delivery, error);
        _lastWrite = write;
        return write;
    }

    public long Count(GroupId group, GroupState state) =>
        reader.Readable(group.DeadLetterTopic.Id).Except(state.Epoch.SentBack).CountEntries();

    /// <summary>Finds the oldest dead letters not yet sent back, and their messages.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<(MessageFrontier Messages, MessageFrontier Letters, DeadLetterRetry Result)>
        FindAsync(GroupId group, GroupState state, CancellationToken stop)
    {
        await JoinAsync(group).ConfigureAwait(false);
        var (topic, sentBack) = (group.DeadLetterTopic.Id, state.Epoch.SentBack);
        List<MessageRange> messages = [], letters = [];
        var unavailable = 0;
        var after = await reader.LocateAsync(topic, MessageRange.AllBuckets, sentBack, stop)
            .ConfigureAwait(false);
        while (await reader.ReadAsync(topic, after, stop).ConfigureAwait(false)
            is { Entries.IsEmpty: false } page)
        {
            foreach (var letter in page.Entries.Where(e => !sentBack.Contains(e.Log, e.SlotOf(0))))
            {
                if (messages.Count >= SentBackMax)
                {
                    return Found(hasMore: true);
                }

                if (await MessageOfAsync(group, letter, stop).ConfigureAwait(false) is { } message)
                {
                    messages.AddRange(message);
                    letters.Add(MessageRange.Of(letter.Log, letter.SlotOf(0), 1));
                }
                else
                {
                    unavailable++;
                }
            }

            after = page.Through;
        }

        return Found(hasMore: false);

        (MessageFrontier, MessageFrontier, DeadLetterRetry) Found(bool hasMore) => (
            MessageFrontier.Of(messages),
            MessageFrontier.Of(letters),
            new(letters.Count, unavailable, hasMore));
    }

    private static Payload LetterOf(
        GroupDelivery delivery, TopicName source, string id, string error)
    {
        var message = delivery.Entry.Payloads[delivery.Index];
        KeyValuePair<string, string>[] headers =
        [
            new(IdHeader, id),
            new(Prefix + "topic", source.Value),
            new(Prefix + "attempts", delivery.Attempt.ToString(CultureInfo.InvariantCulture)),

            // The round trip replaces half a surrogate pair, which a header must not contain.
            new(
                Prefix + "error",
                Encoding.UTF8.GetString(
                    Encoding.UTF8.GetBytes(error[..Math.Min(error.Length, ErrorLengthMax)]))),
        ];

        // The copy must not look like an event of an entity, which would hold back retention.
        // Without the message id, a second dead letter of a message is not hidden from readers.
        var letter = message with
        {
            Headers =
            [
                .. message.Headers.Where(header => header.Key is not (Payload.EntityHeader
                    or Payload.CheckpointHeader or Payload.CheckpointPartHeader
                    or Payload.MessageIdHeader)
                    && !header.Key.StartsWith(Prefix, StringComparison.Ordinal)),
                .. message.Headers.Where(header => header.Key == Payload.MessageIdHeader)
                    .Select(header => KeyValuePair.Create(Prefix + header.Key, header.Value)),
                .. headers,
            ],
        };

        // A message that fills an entry leaves no room for the error. Its id still finds it.
        return default(PayloadListSize).With([letter]).FitsEntry
            ? letter
            : new(ReadOnlyMemory<byte>.Empty, [.. headers]);
    }

    private async Task<DeliveryOutcome> WriteAfterAsync(
        Task previous, GroupId group, GroupDelivery delivery, string error)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var (source, target) = (topics.NameOf(group.Topic), group.DeadLetterTopic);
        var id = MessageOrigin.IdOf(delivery.Entry.Entry.Id, delivery.Index);
        try
        {
            await JoinAsync(group).ConfigureAwait(false);
            if (await reader.IsRemovedAsync(group.Topic, delivery.Entry, default)
                .ConfigureAwait(false))
            {
                return DeliveryOutcome.Removed;
            }

            await publisher
                .PublishAsync(target.Id, [LetterOf(delivery, source, id, error)], new(), default)
                .ConfigureAwait(false);
            node.Logger.DeadLetterWritten(group.Name, source, id, delivery.Attempt, target.Name);
            return DeliveryOutcome.Handled;
        }
        catch (GossipException e)
        {
            node.Logger.GroupCannot(group.Name, source, "write a dead letter", e.Message);
            return DeliveryOutcome.Failed;
        }
    }

    /// <summary>
    /// Returns the message of a dead letter with its copies, because a copy that counts as handled
    /// would hide it. Returns null if this node does not hold the message, or it was erased.
    /// </summary>
    private async Task<List<MessageRange>?> MessageOfAsync(
        GroupId group, GroupEntry letter, CancellationToken stop) =>
        letter.Payloads.SelectMany(payload => payload.Headers)
            .FirstOrDefault(h => h.Key == IdHeader).Value?.Split(':') is [var id, var place]
        && EntryId.TryParse(id, out var entryId)
        && int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && await storage.AskAsync(store => store.FindAsync(entryId, stop)).ConfigureAwait(false)
            is { } entry
        && entry.SignedHeader.Topic == group.Topic && index < entry.PayloadCount
            ?
            [
                MessageRange.Of(
                    LogKey.Of(entry.Header.Log), new(entry.Header.Seq, index), entry.PayloadCount),
                .. (await reader.CopiesOfAsync(group.Topic, entry, index, stop)
                    .ConfigureAwait(false)).Select(copy => copy.Range),
            ]
            : null;
}
