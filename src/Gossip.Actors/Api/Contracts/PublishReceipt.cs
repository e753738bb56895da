using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>Confirms that a message is stored, and durably unless in a memory topic.</summary>
/// <param name="Topic">Name of the topic.</param>
/// <param name="Id">Identifies the message on every node; see <see cref="Message{T}.Id"/>.</param>
/// <param name="Position">Where the message is in this node's order of delivery.</param>
public sealed record PublishReceipt(string Topic, string Id, MessagePosition Position)
{
    /// <summary>
    /// The DIDs of the peers that confirmed the message. It is empty unless the call waited for
    /// peers.
    /// </summary>
    public IReadOnlyList<string> Holders { get; init; } = [];

    /// <summary>
    /// When a delayed message will be published; null for a message that is in its topic. A delayed
    /// message has no <see cref="Position"/> yet, and its <see cref="Id"/> is its delay key or its
    /// message id, which <see cref="IGossipPublisher.CancelDelayedAsync"/> takes.
    /// </summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>
    /// Whether a write to a latest-value topic has lost, because its key has a value or a deletion
    /// with a higher <see cref="LatestWrite.Version"/>. It is set only for a write with a version
    /// of its own, and only by what this node knows.
    /// </summary>
    public bool IsSuperseded { get; init; }

    internal static PublishReceipt Of(TopicName topic, Receipt receipt)
    {
        var id = receipt.Schedule?.MessageId ?? MessageOrigin.IdOf(receipt);
        var index = receipt.Schedule is null ? receipt.Index : 0;
        return new(topic.Value, id, new(receipt.Position, index))
        {
            Holders = receipt.Holders.IsEmpty ? [] : [.. receipt.Holders.Select(h => h.ToString())],
            DueAt = receipt.Schedule?.DueAt,
        };
    }

    internal static PublishReceipt[] Of(TopicName topic, ImmutableArray<Receipt> receipts) =>
        [.. receipts.Select(receipt => Of(topic, receipt))];
}
