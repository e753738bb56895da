using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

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
            var hash = IdentifiedMessage.HashOf(topic, IdIn(message.Payload));
            if (!byHash.TryAdd(hash, attempt))
            {
                attempt.LinkTo(byHash[hash]);
                continue;
            }

            Attempts.Add(attempt);
            hashes.Add(hash);
            if (attempt.HasFormerId)
            {
                hashes.Add(IdentifiedMessage.HashOf(topic, IdIn(message.Former)));
            }
        }

        Hashes = [.. hashes];

        // With the id after its last, a call never shares an entry with one that would look like
        // the rest of its batch.
        Reserved = batch.Options.MessageId is { } id
            ? [.. hashes, IdentifiedMessage.HashOf(topic, BatchIds.IdAt(id, Attempts.Count))]
            : Hashes;
    }

    public List<Attempt> Attempts { get; } = [];

    /// <summary>The hashes of the ids under which the messages may be stored.</summary>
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
        var next = 0;
        foreach (var attempt in Attempts)
        {
            var stored = found[next++];
            attempt.Match(attempt.HasFormerId ? [.. stored, .. found[next++]] : stored);
        }
    }

    private static string IdIn(Payload payload) => payload.HeaderOf(Payload.MessageIdHeader)!;

    /// <summary>A message with an id, which may be the retry of an earlier one.</summary>
    internal sealed class Attempt(OutgoingPayload message, int index)
    {
        private UInt128? _content;
        private UInt128? _formerContent;

        public OutgoingPayload Message => message;

        public bool HasFormerId =>
            message.DiffersFromFormer && IdIn(message.Payload) != IdIn(message.Former);

        /// <summary>The stored message that has the same id; null if the id is new.</summary>
        public IdentifiedMessage? Earlier { get; private set; }

        private int Index => index;

        private UInt128 Content => _content ??= IdentifiedMessage.ContentOf(message.Payload);

        public bool Repeats(IdentifiedMessage stored) => stored.Content == Content
            || stored.Content == (_formerContent ??= IdentifiedMessage.ContentOf(message.Former));

        public void LinkTo(Attempt first) => message.Original = Content == first.Content
            ? first.Message
            : throw new GossipException(
                "message-id-conflict",
                $"The messages at index {first.Index} and {index} have the same message id, but "
                + "different content. Nothing was published. Give each its own id.");

        public void Match(IdentifiedMessage[] stored)
        {
            Earlier = stored.Length == 0
                ? null
                : stored.MinBy(other => (!Repeats(other), other.IsUndelivered, other.Time));
            if (Earlier is not null && message.IdSource == IdSource.Caller && !Repeats(Earlier))
            {
                var use = index == 0
                    ? "for other content"
                    : $"for other content than that of the message at index {index}";
                throw BatchIds.Conflict(
                    Earlier.Receipt, use,
                    message.IsDelayed
                        ? "To set a timer again, use a DelayKey instead of a message id."
                        : "Repeat the same messages and headers, or use a new message id.");
            }
        }
    }
}
