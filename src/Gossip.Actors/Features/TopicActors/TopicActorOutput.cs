using System.Collections.Immutable;
using Gossip.Actors.Features.TopicActors.Replay;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Collects what a topic actor publishes for one entry, and publishes it once.</summary>
/// <param name="context">The actor's access to its node.</param>
/// <param name="entry">The entry that is handled.</param>
/// <param name="isReplay">Whether the actor has handled the whole entry before.</param>
internal sealed class TopicActorOutput(
    TopicActorContext context, DeliveredEntry entry, bool isReplay)
{
    private readonly List<(TopicName Topic, ActorOutput Output, bool IsLate)> _items = [];
    private ImmutableArray<Payload>? _inputs;

    public bool IsEmpty => _items.Count == 0;

    /// <summary>Whether an instance of the application has stored the output of this entry.
    /// </summary>
    public bool IsStored { get; init; }

    /// <summary>Whether the entry has messages that no earlier version skipped.</summary>
    public bool HasEarlyMessages { get; set; }

    /// <param name="topic">The target.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="joins">Whether a public topic is joined if necessary.</param>
    /// <param name="index">The message that causes it; null for the whole entry.</param>
    /// <param name="isLate">Whether its cause is a message that was once skipped.</param>
    /// <exception cref="GossipException">The payload is refused, and is not added.</exception>
    public void Add(TopicName topic, Payload payload, bool joins, int? index, bool isLate)
    {
        context.Check(topic, payload, joins);

        // A memory topic forgets publish keys with its entries, so it would not notice a repeat.
        if (isLate || !(IsStored || (topic.IsInMemory && isReplay)))
        {
            // Only a single message has copies. Several are named by their entry.
            var inputs = _inputs ??= entry.Entry.PayloadsInPlace;
            var input = index is not null || inputs.Length == 1 ? inputs[index ?? 0] : new(default);
            var cause = new ConsumedMessage(context.Topic, entry.Entry, index ?? 0, input);
            _items.Add((topic, new(cause, payload), isLate));
        }
    }

    /// <param name="lateTypes">The types whose messages were once skipped.</param>
    public async Task PublishAsync(IReadOnlyList<string> lateTypes)
    {
        var id = entry.Entry.Id;
        foreach (var output in _items.GroupBy(item => item.Topic))
        {
            var early = output.Where(item => !item.IsLate).Select(item => item.Output).ToList();
            var late = output.Where(item => item.IsLate).Select(item => item.Output).ToList();

            // Later replays use the entry's key for all output, so it must not stay unused. An
            // earlier version may have used it for messages that now have no output.
            var isFirst = await PublishAsync(output.Key, early.Count > 0 ? early : late, $"{id}")
                .ConfigureAwait(false);
            if (late.Count > 0 && (early.Count > 0 || (!isFirst && HasEarlyMessages)))
            {
                var cause = $"{id}/{Bookmark.Fingerprint(string.Join(' ', lateTypes)):x}";
                await PublishAsync(output.Key, late, cause).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns false if other content was published for this cause.</summary>
    private async Task<bool> PublishAsync(TopicName topic, List<ActorOutput> outputs, string cause)
    {
        ImmutableArray<Payload> plain = [.. outputs.Select(output => output.Payload)];
        var identified = await context.IdentifyAsync(topic, outputs).ConfigureAwait(false);
        var isFirst = true;

        // The actor cannot control how many messages share the entry that it handles. They are
        // divided without their ids, because stored keys stand for the parts of that division.
        for (int i = 0, first = 0, end; first < plain.Length; i++, first = end)
        {
            end = first + PayloadListSize.CountForEntry(plain.AsSpan()[first..]);
            isFirst &= await PublishPartAsync(
                topic, [.. identified[first..end].OfType<Payload>()], plain[first..end],
                i == 0 ? cause : $"{cause}+{i}").ConfigureAwait(false);
        }

        return isFirst;
    }

    /// <summary>Publishes one part, which can need several entries with its ids.</summary>
    private async Task<bool> PublishPartAsync(
        TopicName topic, ImmutableArray<Payload> rest, ImmutableArray<Payload> plain, string key)
    {
        var isFirst = true;
        for (var i = 0; !rest.IsEmpty && (isFirst || !isReplay); i++)
        {
            var count = PayloadListSize.CountForEntry(rest.AsSpan());
            isFirst &= await context.PublishAsync(topic, rest[..count], i == 0 ? key : $"{key}-{i}")
                .ConfigureAwait(false);

            // The key is taken, so this writes nothing. It finds a part that is stored without ids.
            if (i == 0 && !isFirst
                && await context.PublishAsync(topic, plain, key).ConfigureAwait(false))
            {
                return true;
            }

            rest = rest[count..];
        }

        return isFirst;
    }
}
