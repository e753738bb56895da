using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store of this node's own consumers: positions of named subscriptions, and the history of each
/// topic's order of delivery. It is not sent to peers. A write is durable when its task completes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IConsumerStore
{
    /// <summary>The named subscriptions of a topic that this node carries, by name.</summary>
    Task<ImmutableArray<ConsumerOffset>> ReadersAsync(TopicId topic, CancellationToken stop);

    /// <summary>Finds a subscription by its name; null when there is none.</summary>
    Task<ConsumerOffset?> FindReaderAsync(TopicId topic, string name, CancellationToken stop);

    /// <summary>
    /// Counts the entries that can be read after this position; negative when no entry of this
    /// topic was delivered there yet.
    /// </summary>
    Task<long> CountAfterAsync(TopicId topic, long position, CancellationToken stop);

    /// <summary>Reads what happened to this topic's order of delivery.</summary>
    Task<DeliveryHistory> HistoryAsync(TopicId topic, CancellationToken stop);

    /// <summary>Stores a subscription's position, and replaces an earlier one.</summary>
    Task WriteReaderAsync(TopicId topic, ConsumerOffset reader, CancellationToken stop);

    /// <summary>Removes a subscription; does nothing when there is none.</summary>
    Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop);
}

/// <summary>
/// The position that a named subscription acknowledged last, in this node's order of delivery; 0 is
/// before the first entry.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConsumerOffset(string Name, long Position)
{
    /// <summary>
    /// How many payloads of the entry at the next position are acknowledged too. If a store does
    /// not keep this, they are delivered again.
    /// </summary>
    public int Payloads { get; init; }
}

/// <summary>Tells whether a consumer can read again what it was given once.</summary>
/// <param name="Id">Identifies this order of delivery; each store has its own.</param>
/// <param name="TakenBack">Number of closures that withdrew delivered entries.</param>
/// <param name="Forgotten">Number of delivered entries that retention removed.</param>
/// <param name="ForgottenTo">
/// The highest position that retention removed, or that stands for an entry which it had removed
/// elsewhere before this node got it.
/// </param>
/// <param name="FormerActors">
/// Names of topic actors, with commas between, whose snapshots or skipped positions an earlier
/// version kept in this store.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeliveryHistory(
    string Id, long TakenBack, long Forgotten, long ForgottenTo, string FormerActors = "");
