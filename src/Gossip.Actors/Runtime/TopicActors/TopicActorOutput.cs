using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Collects what a topic actor publishes for one entry, and publishes it once.</summary>
internal sealed class TopicActorOutput(TopicActorContext context)
{
    private readonly List<(TopicName Topic, Payload Payload, bool IsLate)> _items = [];

    /// <param name="topic">The target.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="joins">Whether a public topic is joined if necessary.</param>
    /// <param name="isLate">Whether its cause is a message that was once skipped.</param>
    /// <exception cref="GossipException">The payload is refused, and is not added.</exception>
    public void Add(TopicName topic, Payload payload, bool joins, bool isLate)
    {
        context.Check(topic, payload, joins);
        _items.Add((topic, payload, isLate));
    }

    /// <param name="entry">The entry that was handled.</param>
    /// <param name="lateTypes">The types whose messages were once skipped.</param>
    public async Task PublishAsync(EntryId entry, IReadOnlyList<string> lateTypes)
    {
        foreach (var output in _items.GroupBy(item => item.Topic))
        {
            // An earlier version has used the entry's key for the output of the other messages.
            var isMixed = output.Any(item => !item.IsLate);
            foreach (var part in output.GroupBy(item => item.IsLate && isMixed))
            {
                var cause = part.Key
                    ? $"{entry}/{Bookmark.Fingerprint(string.Join(' ', lateTypes)):x}"
                    : $"{entry}";

                // The actor cannot control how many messages share the entry that it handles.
                var entries = MessageBatch.Split([.. part.Select(item => item.Payload)]);
                for (var i = 0; i < entries.Count; i++)
                {
                    var key = i == 0 ? cause : $"{cause}+{i}";
                    await context.PublishAsync(output.Key, entries[i], key).ConfigureAwait(false);
                }
            }
        }
    }
}
