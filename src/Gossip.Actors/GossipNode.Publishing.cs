using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>Operations that publish to a topic.</summary>
public sealed partial class GossipNode : IGossipPublisher
{
    /// <inheritdoc/>
    [OverloadResolutionPriority(-2)] // In older calls, new("name") means a TopicName.
    public async Task<PublishReceipt> PublishAsync<T>(
        string topic,
        T message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull =>
        (await PublishManyAsync(topic, [message], options, cancellationToken)
            .ConfigureAwait(false))[0];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        string topic,
        IEnumerable<T> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(messages);
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new();
        var named = TopicText.Parse(topic);
        PublishValidator.Check(named.Name);
        PublishValidator.Check(options);
        var batch = MessageBatch.Of(
            named.Name, messages, options, _node.Messages, _node.Options.Sizes);
        await UseAsync(named, cancellationToken).ConfigureAwait(false);
        if (batch.HasFalseContentType)
        {
            _node.Publisher.Headers.Warn(named.Name, ContentTypeCorrection.Warning, options);
        }

        var target = GetTopic(named.Name);
        return await (batch.HasIds
                ? batch.PublishAsync(target, _node.MessageIdPublisher, cancellationToken)
                : batch.PublishAsync(
                    target, _node.Publisher, _node.Outputs.ReplicationAcks, cancellationToken))
            .ConfigureAwait(false);
    }

    /// <summary>Publishes one payload; durable here when the task completes.</summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-reserved, payload-too-large, store-…, stopped.
    /// </exception>
    public Task<Receipt> PublishAsync(
        TopicName topic, ReadOnlyMemory<byte> payload, CancellationToken stop = default) =>
        PublishOneAsync(topic, new(payload), stop);

    /// <summary>As above, a message of a type that is listed in <see
    /// cref="GossipDependencies.Messages"/>.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown, and as above.</exception>
    [OverloadResolutionPriority(-1)] // Bytes are bytes.
    public async Task<Receipt> PublishAsync<T>(
        TopicName topic, T message, CancellationToken stop = default)
        where T : notnull =>
        await PublishOneAsync(topic, _node.Messages.Write(message), stop).ConfigureAwait(false);

    /// <summary>
    /// Publishes payloads as one entry of a topic that this node carries; durable here when the
    /// task completes. Waits while too many publishes are pending.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-reserved, payloads-none, payload-too-large, payloads-too-many,
    /// store-…, stopped.
    /// </exception>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, CancellationToken stop = default) =>
        PublishAsync(topic, payloads, new(), stop);

    /// <summary>As above; a key prevents duplicates, and peers can acknowledge.</summary>
    /// <exception cref="AcknowledgementException">
    /// acks-missing: published, but fewer peers than asked for hold it. It says which.
    /// </exception>
    /// <exception cref="GossipException">As above.</exception>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicName topic,
        ImmutableArray<Payload> payloads,
        PublishOptions options,
        CancellationToken stop = default)
    {
        if (options.AllHeaders is { } headers)
        {
            payloads = [.. payloads.Select(payload => MessageBatch.AddHeaders(payload, headers))];
        }

        PublishValidator.Check(topic);
        PublishValidator.Check(options);
        if (options.MessageId is { } id)
        {
            payloads = BatchIds.Identify(payloads, id);
        }

        PublishValidator.Check(payloads.AsSpan(), _node.Options.Sizes);
        var target = new TopicRef(IdOf(topic), topic);
        return options.MessageId is null
            ? _node.Publisher.PublishAsync(target, payloads, options, stop)
            : _node.MessageIdPublisher.PublishAsync(target, payloads, options, stop);
    }

    /// <summary>Returns the name of a topic that an application uses, and joins it once.</summary>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    /// <exception cref="GossipException">topic-ambiguous, topic-unknown, store-….</exception>
    internal async ValueTask<TopicName> UseAsync(string topic, CancellationToken stop)
    {
        var named = TopicText.Parse(topic);
        await UseAsync(named, stop).ConfigureAwait(false);
        return named.Name;
    }

    internal Task UseAsync(TopicText topic, CancellationToken stop) =>
        _node.Topics.IsReady(topic.Name) && (topic.Id is not { } id || id == IdOf(topic.Name))
            ? Task.CompletedTask
            : topic.Id is { } given ? JoinAsync(new(given, topic.Name), stop)
            : JoinByNameAsync(topic.Name, stop);

    /// <summary>Fails as an async method does, without the memory of one for each call.</summary>
    private Task<Receipt> PublishOneAsync(TopicName topic, Payload payload, CancellationToken stop)
    {
        try
        {
            PublishValidator.Check(topic);
            PublishValidator.Check([payload], _node.Options.Sizes);
            return _node.Publisher.PublishAsync(new(IdOf(topic), topic), payload, stop);
        }
        catch (GossipException e)
        {
            return Task.FromException<Receipt>(e);
        }
    }
}
