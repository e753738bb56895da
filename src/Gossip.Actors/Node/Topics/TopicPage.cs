using System.Collections.Immutable;

namespace Gossip.Actors.Node.Topics;

/// <summary>One step of a reader that follows a topic.</summary>
/// <param name="Entries">The next entries; empty if the reader has caught up.</param>
/// <param name="Through">Up to this position there are no other entries.</param>
/// <param name="Changed">Completes when entries were added or removed since the read began.</param>
/// <param name="Disturbances">How often entries were removed, counted before the read.</param>
/// <param name="History">The history before the entries were read; null if it is unchanged.</param>
internal sealed record TopicPage(
    ImmutableArray<DeliveredEntry> Entries, long Through, Task Changed, long Disturbances,
    DeliveryHistory? History);
