using System.Buffers;
using System.Text;

namespace Gossip.Actors.Features.Finding;

/// <summary>A message that a search has found.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Id">Its entry and index.</param>
/// <param name="Position">Its entry's position; 0 if this node does not deliver it.</param>
/// <param name="Header">The header of its entry.</param>
/// <param name="Payload">Its headers and data. <see cref="Detach"/> shortens the data.</param>
internal sealed record FoundMessage(
    TopicRef Topic, MessageReference Id, long Position, Header Header, Payload Payload)
{
    /// <summary>The data that a result keeps: a screenful, and 2 MiB for 1,000 messages.</summary>
    public const int DataBytesMax = 2048;

    /// <summary>The size of its whole data.</summary>
    public int Bytes { get; } = Payload.Data.Length;

    public string? PartitionKey => Payload.HeaderOf(Buckets.KeyHeader);

    /// <summary>A sentence for a message that is not an ordinary one of its topic.</summary>
    public string? Note { get; init; } = Position > 0
        ? null
        : "This node has the message, but does not deliver it. It is withdrawn, or waits for an "
            + "earlier entry.";

    /// <summary>Set if the retry of a dead letter has published it again, for one group.</summary>
    public (string Group, string? FirstId)? Retry { get; private init; }

    public IReadOnlyList<GroupOutcome> Groups { get; init; } = [];

    /// <summary>Returns the messages of an entry that are not erased and meet a condition.
    /// </summary>
    public static List<FoundMessage> In(
        TopicRef topic, DeliveredEntry delivered, Func<Payload, bool> selects) =>
    [
        .. from message in delivered.Entry.PayloadCount > 0 && !delivered.Entry.Header.IsPolicy
               ? delivered.Entry.PayloadsInPlace.Index()
               : []
           where !message.Item.IsErased && !LatestHeaders.IsSnapshot(message.Item)
           where selects(message.Item)
           select new FoundMessage(
               topic, new(delivered.Entry.Id, message.Index), delivered.Position,
               delivered.Entry.Header, message.Item),
    ];

    /// <summary>
    /// Sorts messages by their times, but keeps the order of each topic, in which the times of
    /// several authors can go back.
    /// </summary>
    public static List<FoundMessage> InOrder(IEnumerable<FoundMessage> messages)
    {
        List<(long Time, FoundMessage Message)> timed = [];
        foreach (var topic in messages.GroupBy(each => (each.Topic.Id, each.Position > 0)))
        {
            var time = long.MinValue;
            foreach (var each in topic.OrderBy(m => (m.Position, m.Header.Time, m.Id.Index)))
            {
                time = Math.Max(time, each.Header.Time);
                timed.Add((time, each));
            }
        }

        return [.. timed.OrderBy(each => each.Time).Select(each => each.Message)];
    }

    /// <summary>Copies the beginning of the data, so that the entry need not stay in memory.
    /// </summary>
    public FoundMessage Detach()
    {
        var data = Payload.Data.Span[..Math.Min(Bytes, DataBytesMax)];
        if (Bytes > DataBytesMax
            && Rune.DecodeLastFromUtf8(data, out _, out var part) != OperationStatus.Done)
        {
            data = data[..^part];
        }

        return this with
        {
            Payload = Payload with { Data = data.ToArray() },
            Retry = RepublishedMessage.GroupOf(Payload, Topic.Id) is { } group
                ? (group, RepublishedMessage.FirstIdOf(Payload, Topic.Id))
                : null,
        };
    }
}
