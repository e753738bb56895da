using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Copies the messages that a topic actor has given up to its dead-letter topic.</summary>
internal sealed class DeadLetters(
    TopicActorRegistration actor, TopicName target, ITopicActorHost host, GossipLimitOptions sizes)
{
    private const string Prefix = "dead-letter-";

    /// <summary>Joins the topic.</summary>
    /// <exception cref="GossipException">options-invalid, topic-unknown, store-….</exception>
    public async Task PrepareAsync(CancellationToken stop)
    {
        Refuse(TopicAudience.RefusalOf(actor.Topic, target));
        PublishValidator.Check(target);
        await host.JoinAsync(target, stop).ConfigureAwait(false);
        Refuse(host.AudienceOf(target).ScopeBeyond(host.AudienceOf(actor.Topic)));
    }

    /// <summary>Publishes each copy once, also if the call is repeated after a crash.</summary>
    /// <exception cref="GossipException">The topic has other readers, or refuses it.</exception>
    public async Task PublishAsync(
        DeliveredEntry entry, int? index, Exception reason, CancellationToken stop)
    {
        // Members come and go, so they are compared each time.
        if (!actor.Topic.IsPublic)
        {
            Refuse(host.AudienceOf(target).ReadersBeyond(host.AudienceOf(actor.Topic)));
        }

        var payloads = entry.Payloads;
        foreach (var i in index is { } only ? [only] : Enumerable.Range(0, payloads.Length))
        {
            var id = $"{entry.Entry.Id}:{i}";
            var options = new PublishOptions
            {
                Key = new($"dead-letter/{actor.Name}/{id}"),
                AllowsAnyContent = true,
            };
            await host.PublishAsync(target, [CopyOf(payloads[i], id, reason)], options, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// This node signs the copy, so headers that would make it an event or a checkpoint of an
    /// entity are left out. The text of an exception may contain secrets, and stays in the log.
    /// </summary>
    private Payload CopyOf(Payload payload, string id, Exception reason)
    {
        ImmutableArray<KeyValuePair<string, string>> origin =
        [
            new(Prefix + "topic", actor.Topic.Value),
            new(Prefix + "actor", actor.Name),
            new(Prefix + "id", id),
            new(Prefix + "error", reason.GetType().Name),
        ];
        var kept = payload.Headers.Where(header =>
            header.Key is not (Payload.EntityHeader or Payload.CheckpointHeader
                or Payload.CheckpointPartHeader)
            && !header.Key.StartsWith(Prefix, StringComparison.Ordinal));
        var copy = payload with { Headers = [.. kept, .. origin] };

        // Any author could otherwise stop the actor with a message that leaves no room.
        return copy.Data.Length <= sizes.PayloadBytesMax
            && default(PayloadListSize).With([copy]).FitsEntry
            ? copy
            : new(default, origin.Add(new(Prefix + "omitted", "too-large")));
    }

    private void Refuse(string? reason)
    {
        if (reason is not null)
        {
            throw new GossipException(
                "options-invalid",
                $"'{target}' cannot be the dead-letter topic of '{actor.Topic}': {reason}.");
        }
    }
}
