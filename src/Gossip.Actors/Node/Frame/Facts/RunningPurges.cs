using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The topics that are being purged. A peer must not count their entries as copies, or two nodes
/// could delete the same entries, each relying on the other. Thread-safe.
/// </summary>
internal sealed class RunningPurges
{
    private readonly ConcurrentDictionary<TopicId, int> _counts = new();

    public void Begin(TopicId topic) => _counts.AddOrUpdate(topic, 1, (_, count) => count + 1);

    public void End(TopicId topic) => _counts.AddOrUpdate(topic, 0, (_, count) => count - 1);

    public bool Includes(TopicId topic) => _counts.GetValueOrDefault(topic) > 0;
}
