using System.Text;

namespace Gossip.Actors.Storage;

/// <summary>What a store records of a message that has a message id.</summary>
/// <param name="IdHash">See <see cref="HashOf"/>.</param>
/// <param name="Content">See <see cref="ContentOf"/>.</param>
/// <param name="Receipt">Its position is 0 if the entry was not delivered when it arrived.</param>
/// <param name="Time">
/// When it was published, in Unix milliseconds: by its author's clock, but not after its arrival.
/// </param>
internal sealed record IdentifiedMessage(
    UInt128 IdHash, UInt128 Content, Receipt Receipt, long Time)
{
    private const int StackBytesMax = 256;

    private static readonly byte[] HeaderName = Encoding.UTF8.GetBytes(Payload.MessageIdHeader);

    /// <summary>Whether a lookup found its entry stored, but waiting for earlier entries.</summary>
    public bool IsUndelivered { get; init; }

    public MessageSlot Slot => new(Receipt.Dot.Seq, Receipt.Index);

    /// <summary>Stands for a message id in one topic.</summary>
    public static UInt128 HashOf(TopicId topic, string id)
    {
        var length = Hash.Bytes + Encoding.UTF8.GetByteCount(id);
        var bytes = length <= StackBytesMax ? stackalloc byte[length] : new byte[length];
        topic.Hash.Write(bytes);
        Encoding.UTF8.GetBytes(id, bytes[Hash.Bytes..]);
        return Hash.Of("gossip/message-id/1", bytes).Prefix;
    }

    /// <summary>Stands for the data and the headers, apart from the trace context.</summary>
    public static UInt128 ContentOf(Payload payload) => PublishKeyMarks.ContentOf([payload]).Prefix;

    /// <summary>
    /// False if an entry certainly has no message id. This search of its bytes is all that such an
    /// entry costs: it is not decoded.
    /// </summary>
    public static bool MayBeIn(Entry entry) => entry.PayloadCount > 0 && !entry.Header.IsPolicy
        && entry.PayloadList.Span.IndexOf(HeaderName) >= 0;

    /// <summary>Returns the messages with an id among the entries of a commit.</summary>
    public static IReadOnlyList<IdentifiedMessage> In(TopicCommit commit)
    {
        List<IdentifiedMessage>? found = null;
        Dictionary<Dot, long>? positions = null;
        foreach (var entry in commit.Entries)
        {
            var payloads = MayBeIn(entry) ? entry.PayloadsInPlace : [];
            long? position = null;
            for (var i = 0; i < payloads.Length; i++)
            {
                if (payloads[i].HeaderOf(Payload.MessageIdHeader) is { } id)
                {
                    positions ??= commit.Placements.ToDictionary(p => p.Dot, p => p.Position);
                    position ??= positions.GetValueOrDefault(entry.Dot);
                    (found ??= []).Add(new(
                        HashOf(commit.Topic, id),
                        ContentOf(payloads[i]),
                        new(entry.Id, entry.Dot, i, position.Value),
                        Math.Clamp(entry.Header.Time, 0, Math.Max(0, commit.Arrived))));
                }
            }
        }

        return found ?? (IReadOnlyList<IdentifiedMessage>)[];
    }
}
