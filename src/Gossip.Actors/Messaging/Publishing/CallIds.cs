namespace Gossip.Actors.Messaging.Publishing;

/// <summary>The distinct message ids of one publish call, and what the store has for them.
/// </summary>
internal sealed class CallIds
{
    /// <summary>Also links each message that repeats an earlier one of the call to it.</summary>
    /// <exception cref="GossipException">message-id-conflict.</exception>
    public CallIds(TopicId topic, OutgoingBatch batch)
    {
        var byHash = new Dictionary<UInt128, Attempt>(batch.Messages.Length);
        var hashes = new List<UInt128>(batch.Messages.Length);
        foreach (var (index, message) in batch.Messages.Index())
        {
            if (message.IdSource == IdSource.None)
            {
                continue;
            }

            var attempt = new Attempt(message, index);
            var hash = IdentifiedMessage.HashOf(topic, message.Id!);
            if (!byHash.TryAdd(hash, attempt))
            {
                attempt.LinkTo(byHash[hash]);
                continue;
            }

            Attempts.Add(attempt);
            hashes.Add(hash);
        }

        Hashes = [.. hashes];

        // With the id after its last, a call never shares an entry with one that would look like
        // the rest of its batch.
        Reserved = batch.Options.MessageId is { } id
            ? [.. hashes, IdentifiedMessage.HashOf(topic, BatchIds.IdAt(id, Attempts.Count))]
            : Hashes;
    }

    public List<Attempt> Attempts { get; } = [];

    /// <summary>The hash of the id of each attempt.</summary>
    public UInt128[] Hashes { get; }

    /// <summary>The hashes of the ids that no other call may write meanwhile.</summary>
    public UInt128[] Reserved { get; }

    /// <summary>The messages that were found, but wait for earlier entries.</summary>
    public Receipt[] FindUndelivered() =>
    [
        .. from attempt in Attempts
           where attempt.Earlier is { IsUndelivered: true }
           select attempt.Earlier!.Receipt,
    ];

    /// <summary>Gives each attempt the stored message that it repeats, if there is one.</summary>
    /// <param name="found">The stored messages for each of the <see cref="Hashes"/>.</param>
    /// <exception cref="GossipException">message-id-conflict.</exception>
    public void Match(IdentifiedMessage[][] found)
    {
        foreach (var (attempt, stored) in Attempts.Zip(found))
        {
            attempt.Match(stored);
        }
    }

    /// <summary>A message with an id, which may be the retry of an earlier one.</summary>
    internal sealed class Attempt(OutgoingPayload message, int index)
    {
        private UInt128? _content;

        public OutgoingPayload Message => message;

        /// <summary>The stored message that it repeats; null if there is none.</summary>
        public IdentifiedMessage? Earlier { get; private set; }

        /// <summary>Its place in the call.</summary>
        public int Index => index;

        private UInt128 Content => _content ??= IdentifiedMessage.ContentOf(message.Payload);

        public void LinkTo(Attempt first) => message.Original = Content == first.Content
            ? first.Message
            : throw new GossipException(
                "message-id-conflict",
                $"The messages at index {first.Index} and {index} have the same message id, but "
                + "different content. Nothing was published. Give each its own id.");

        public void Match(IdentifiedMessage[] stored)
        {
            Earlier = stored.Where(other => other.Content == Content)
                .MinBy(other => (other.IsUndelivered, other.Time));
            if (Earlier is null && message.IdSource == IdSource.Caller && stored.Length > 0)
            {
                var use = index == 0
                    ? "for other content"
                    : $"for other content than that of the message at index {index}";
                throw BatchIds.Conflict(
                    stored.MinBy(other => (other.IsUndelivered, other.Time))!.Receipt, use,
                    message.IsDelayed
                        ? "To set a timer again, use a DelayKey instead of a message id."
                        : "Repeat the same messages and headers, or use a new message id.");
            }
        }
    }
}
