using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The topics for which the application has asked for topic actors, entities or latest values. They
/// are recorded before they are joined, when only their label may be known. A wrong match only
/// keeps more entries. Thread-safe.
/// </summary>
internal sealed class ReplayedLabels
{
    private readonly ConcurrentDictionary<string, bool> _labels = new(StringComparer.Ordinal);

    /// <param name="topic">Any text that names a topic.</param>
    public void Add(string? topic) =>
        _labels[PastedText.TrimTopic(topic ?? "").Split('@')[0]] = true;

    public bool Contains(TopicName topic) =>
        _labels.ContainsKey(topic.Label) || CompanionTopics.SourceOfSchedules(topic) is not null
        || ValuesLabel.Of(topic) is not null;
}
