namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Gives <see cref="DerivedIds"/> to the output of topic actors, so that readers get equal outputs
/// of several instances once.
/// </summary>
internal sealed class ActorOutputIds(
    NodeContext node, MessageIdIndex index, TopicConditions conditions)
{
    /// <inheritdoc cref="ITopicActorHost.IdentifyAsync"/>
    public async Task<Payload?[]> IdentifyAsync(
        string actor, TopicRef topic, IReadOnlyList<ActorOutput> outputs, CancellationToken stop)
    {
        var identified = new Payload?[outputs.Count];
        DerivedIds? ids = null;
        for (var i = 0; i < outputs.Count; i++)
        {
            var (input, payload) = outputs[i];
            if (i == 0 || input.Index != outputs[i - 1].Input.Index)
            {
                ids = await DerivedIds.CreateAsync($"actor/{actor}", input, index, stop)
                    .ConfigureAwait(false);
            }

            identified[i] = payload;
            if (payload.HeaderOf(Payload.MessageIdHeader) is { Length: > 0 }
                && OccurrenceId.Of(payload) is null)
            {
                continue;
            }

            var derived = payload.WithMessageId(ids!.Next(DerivedIds.KindOf(topic.Name, payload)));
            if (default(PayloadListSize).With([derived]).FitsEntry)
            {
                var isOld = await WasPublishedLongAgoAsync(topic, input.Entry, derived, stop)
                    .ConfigureAwait(false);
                identified[i] = isOld ? null : derived;
            }
        }

        return identified;
    }

    /// <summary>
    /// A new instance also handles old messages, and readers hide a copy only within the window of
    /// ids. A recent output is written in any case, so that this node has its publish key.
    /// </summary>
    private async Task<bool> WasPublishedLongAgoAsync(
        TopicRef topic, Entry input, Payload output, CancellationToken stop)
    {
        var limit = node.Now.UnixMilliseconds
            - ((long)node.Options.Retention.MessageIdWindow.TotalMilliseconds / 2);
        if (input.Header.Time >= limit)
        {
            return false;
        }

        await conditions.WaitWhileReceivingAsync(topic.Id, stop).ConfigureAwait(false);
        var id = IdentifiedMessage.HashOf(topic.Id, output.HeaderOf(Payload.MessageIdHeader)!);
        var found = await index.FindAsync(topic, [id], ignoresWindow: true, stop)
            .ConfigureAwait(false);
        return Array.Exists(found[0], first => first.Time < limit);
    }
}

/// <summary>A message that a topic actor publishes, and the one that caused it.</summary>
internal readonly record struct ActorOutput(ConsumedMessage Input, Payload Payload);
