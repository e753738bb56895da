using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Detects another process that writes under this node's key: an entry of this identity that came
/// from a peer and was written after this process started. Works even if that process never
/// connects here. Older entries may be this node's own, from before its store was lost.
/// </summary>
internal sealed class DuplicateIdentityWrites(Did self, long since)
{
    /// <summary>Most logs remembered; more of them add no information.</summary>
    private const int LogsMax = 16;

    private readonly ConcurrentDictionary<LogId, DuplicateIdentityView> _logs = new();
    private readonly ConcurrentDictionary<TopicId, long> _leftAt = new();

    public ImmutableArray<DuplicateIdentityView> Seen =>
        [.. _logs.Values.OrderBy(t => t.FirstSeen)];

    /// <summary>Notes that a topic was left: its own entries come back with a later join.</summary>
    public void NoteLeft(TopicId topic, long now) => _leftAt[topic] = now;

    /// <summary>Records received entries, and returns the new logs of other writers.</summary>
    public DuplicateIdentityView[] Note(ImmutableArray<Entry> received, long now) =>
        received.Any(entry => entry.Header.Log.Author.Equals(self))
            ? [.. received.Select(entry => Note(entry, now)).OfType<DuplicateIdentityView>()]
            : [];

    private DuplicateIdentityView? Note(Entry received, long now)
    {
        var header = received.Header;
        if (!header.Log.Author.Equals(self) || header.Time < since
            || (_leftAt.TryGetValue(header.Topic, out var leftAt) && header.Time <= leftAt))
        {
            return null;
        }

        if (_logs.TryGetValue(header.Log, out var known))
        {
            _logs[header.Log] = known with { LastSeen = now };
            return null;
        }

        var twin = new DuplicateIdentityView("", header.Log, now, now, false);
        return _logs.Count < LogsMax && _logs.TryAdd(header.Log, twin) ? twin : null;
    }
}
