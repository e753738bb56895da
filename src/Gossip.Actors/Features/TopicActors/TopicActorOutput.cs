using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Collects what a topic actor publishes for one entry, and publishes it once.</summary>
/// <param name="context">The actor's access to its node.</param>
/// <param name="isReplay">Whether the actor has handled the whole entry before.</param>
internal sealed class TopicActorOutput(TopicActorContext context, bool isReplay)
{
    private readonly List<(TopicName Topic, Payload Payload, bool IsLate)> _items = [];

    public bool IsEmpty => _items.Count == 0;

    /// <summary>Whether the entry has messages that no earlier version skipped.</summary>
    public bool HasEarlyMessages { get; set; }

    /// <param name="topic">The target.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="joins">Whether a public topic is joined if necessary.</param>
    /// <param name="isLate">Whether its cause is a message that was once skipped.</param>
    /// <exception cref="GossipException">The payload is refused, and is not added.</exception>
    public void Add(TopicName topic, Payload payload, bool joins, bool isLate)
    {
        context.Check(topic, payload, joins);

        // A memory topic forgets publish keys with its entries, so it would not notice a repeat.
        if (!topic.IsInMemory || !isReplay || isLate)
        {
            _items.Add((topic, payload, isLate));
        }
    }

    /// <param name="entry">The entry that was handled.</param>
    /// <param name="lateTypes">The types whose messages were once skipped.</param>
    public async Task PublishAsync(EntryId entry, IReadOnlyList<string> lateTypes)
    {
        foreach (var output in _items.GroupBy(item => item.Topic))
        {
            var early = output.Where(item => !item.IsLate).Select(item => item.Payload).ToList();
            var late = output.Where(item => item.IsLate).Select(item => item.Payload).ToList();

            // Later replays use the entry's key for all output, so it must not stay unused. An
            // earlier version may have used it for messages that now have no output.
            var isFirst = await PublishAsync(output.Key, early.Count > 0 ? early : late, $"{entry}")
                .ConfigureAwait(false);
            if (late.Count > 0 && (early.Count > 0 || (!isFirst && HasEarlyMessages)))
            {
                var cause = $"{entry}/{Bookmark.Fingerprint(string.Join(' ', lateTypes)):x}";
                await PublishAsync(output.Key, late, cause).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns false if other content was published for this cause.</summary>
    private async Task<bool> PublishAsync(TopicName topic, List<Payload> payloads, string cause)
    {
        // The actor cannot control how many messages share the entry that it handles.
        ImmutableArray<Payload> rest = [.. payloads];
        var isFirst = true;
        for (var i = 0; !rest.IsEmpty; i++)
        {
            var key = i == 0 ? cause : $"{cause}+{i}";
            var count = PayloadListSize.CountForEntry(rest.AsSpan());
            isFirst &= await context.PublishAsync(topic, rest[..count], key).ConfigureAwait(false);
            rest = rest[count..];
        }

        return isFirst;
    }
}
