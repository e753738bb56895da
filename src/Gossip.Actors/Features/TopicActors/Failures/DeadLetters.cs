namespace Gossip.Actors.Features.TopicActors.Failures;

/// <summary>Copies the messages that a topic actor has given up to its dead-letter topic.</summary>
internal sealed class DeadLetters(
    TopicActorRegistration actor, TopicName target, ITopicActorHost host, GossipLimitOptions sizes)
{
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

        var source = new TopicRef(entry.Entry.SignedHeader.Topic, actor.Topic);
        var payloads = entry.Entry.PayloadsInPlace;
        foreach (var i in Enumerable.Range(index ?? 0, index is null ? payloads.Length : 1)
            .Where(i => !payloads[i].IsErased))
        {
            var id = MessageOrigin.IdOf(entry.Entry.Id, i);
            var options = new PublishOptions
            {
                Key = new($"dead-letter/{actor.Name}/{id}"),
                AllowsAnyContent = true,
            };
            var failure = new MessageFailure(source, id, MessageFailure.ErrorOf(reason))
            {
                ErrorType = reason.GetType().Name,
                Actor = actor.Name,
            };
            var letter =
                DeadLetterFormat.LetterOf(payloads[i], failure, target, sizes.PayloadBytesMax);
            var input = new ConsumedMessage(actor.Topic, entry.Entry, i, payloads[i]);
            if (await host.IdentifyAsync(actor.Name, target, [new(input, letter)], stop)
                .ConfigureAwait(false) is [{ } identified])
            {
                await host.PublishAsync(target, [identified], options, stop).ConfigureAwait(false);
            }
        }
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
