using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors;

/// <summary>Operations that publish to a topic.</summary>
public sealed partial class GossipNode : IGossipPublisher
{
    internal PublishBudget PublishBudget => _node.Messaging.Budget;

    private BatchWriter Writer => _node.Messaging.Outgoing.Writer;

    /// <inheritdoc/>
    [OverloadResolutionPriority(-2)] // Otherwise new("name") would be ambiguous as a topic.
    public async Task<PublishReceipt> PublishAsync<T>(
        string topic,
        T message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        cancellationToken.ThrowIfCancellationRequested();
        var named = Resolve(topic);
        if (FindAttemptOutbox(named.Name, options) is { } outbox
            && TryAddToOutbox(outbox, topic, [message], options) is [var added])
        {
            return added;
        }

        var batch = Writer.Write(named.Name, [message], options ?? PublishOptions.Default);
        if (!batch.FitsFastPath)
        {
            return (await JoinAndPublishAsync(named, batch, cancellationToken)
                .ConfigureAwait(false))[0];
        }

        Options.RequireStore(named.Name, batch.Options);
        using var reserved = PublishBudget.Reserve(named.Name, batch, cancellationToken);
        await UseAsync(named, cancellationToken).ConfigureAwait(false);
        var receipt = await _node.Messaging.Outgoing
            .PublishAsync(GetTopic(named.Name), batch.Messages[0], cancellationToken)
            .ConfigureAwait(false);
        return PublishReceipt.Of(named.Name, receipt);
    }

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
        var named = Resolve(topic);
        T[] all = [.. messages];
        if (FindAttemptOutbox(named.Name, options) is { } outbox
            && TryAddToOutbox(outbox, topic, all, options) is { } added)
        {
            return added;
        }

        var batch = Writer.Write<T>(named.Name, all, options ?? PublishOptions.Default);
        return await JoinAndPublishAsync(named, batch, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PublishReceipt>> PublishBatchAsync(
        string topic,
        IEnumerable<OutgoingMessage> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(messages);
        cancellationToken.ThrowIfCancellationRequested();
        var named = Resolve(topic);
        var shared = PublishOptions.ForBatch(options);
        if (FindAttemptOutbox(named.Name, shared) is { } outbox)
        {
            messages = [.. messages.Select(m => m ?? throw new ArgumentNullException(nameof(m)))];
            if (outbox.TryAdd(topic, messages.Select(m => (m, m.OptionsIn(shared)))) is { } added)
            {
                return added;
            }
        }

        var batch = Writer.WriteEach(named.Name, messages, shared, HandlerMessageIds.Current);
        return await JoinAndPublishAsync(named, batch, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Serializes and validates a message as a publish would, but stores nothing. An outbox saves
    /// the result, and publishes it later with <see cref="PublishBatchAsync"/>.
    /// </summary>
    /// <param name="topic">
    /// Name of the topic. It is not joined, and the right to write to it is not checked.
    /// </param>
    /// <param name="message">The message. Give it an id, so that it can be retried.</param>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    /// <exception cref="GossipException">
    /// A publish would refuse the message, or the topic is a memory topic (topic-in-memory).
    /// </exception>
    public SerializedMessage Serialize(string topic, OutgoingMessage message) =>
        _node.Messaging.Outgoing.Serialize(topic, message);

    /// <summary>
    /// Publishes bytes, which are durable on this node when the task completes. In new code, use
    /// <see cref="IGossipPublisher.PublishAsync{T}"/>, which takes the topic as a string and joins
    /// it.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-reserved, payload-too-large, store-…, stopped.
    /// </exception>
    public Task<Receipt> PublishAsync(
        TopicName topic, ReadOnlyMemory<byte> payload, CancellationToken stop = default) =>
        PublishOneAsync(topic, new(payload), stop);

    /// <summary>
    /// Publishes a message whose type is listed in <see cref="GossipDependencies.Messages"/>. In
    /// new code, use <see cref="IGossipPublisher.PublishAsync{T}"/>, which takes the topic as a
    /// string and joins it.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown, and as above.</exception>
    [OverloadResolutionPriority(-1)] // Bytes are bytes.
    public async Task<Receipt> PublishAsync<T>(
        TopicName topic, T message, CancellationToken stop = default)
        where T : notnull =>
        await PublishOneAsync(topic, Messages.Write(message), stop).ConfigureAwait(false);

    /// <summary>
    /// Publishes payloads as one entry, which is durable on this node when the task completes. It
    /// waits while too many publishes are pending. In new code, use
    /// <see cref="IGossipPublisher.PublishManyAsync{T}"/>, which also joins the topic and splits a
    /// large batch.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, topic-reserved, payloads-none, payload-too-large, payloads-too-many,
    /// store-…, stopped.
    /// </exception>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, CancellationToken stop = default) =>
        PublishAsync(topic, payloads, new(), stop);

    /// <summary>
    /// Publishes payloads as one entry, with options such as a key against duplicates. In new code,
    /// use <see cref="IGossipPublisher.PublishManyAsync{T}"/>, which also joins the topic and
    /// splits a large batch.
    /// </summary>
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
        var batch = Writer.WriteEntry(topic, payloads, options);
        Options.RequireStore(topic, options);
        return PublishEntryAsync(GetTopic(topic), batch, stop);
    }

    /// <summary>
    /// Returns the name of a topic that an application reads, and joins it once. A new site waits
    /// until the hub has sent the topic.
    /// </summary>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    /// <exception cref="GossipException">topic-ambiguous, topic-unknown, store-….</exception>
    internal async ValueTask<TopicName> UseAsync(string topic, CancellationToken stop)
    {
        await WaitForTopicAsync(topic, stop).ConfigureAwait(false);
        var named = Resolve(topic);
        await UseAsync(named, stop).ConfigureAwait(false);
        return named.Name;
    }

    internal Task UseAsync(TopicText topic, CancellationToken stop) =>
        _node.Topics.IsReady(topic.Name) && (topic.Id is not { } id || id == IdOf(topic.Name))
            ? Task.CompletedTask
            : topic.Id is { } given ? JoinForUseAsync(new(given, topic.Name), stop)
            : HubTopics.CreatesOnUse(topic.Name) ? CreateFleetTopicAsync(topic.Name).WaitAsync(stop)
            : JoinByNameAsync(topic.Name, stop);

    private async Task<PublishReceipt[]> JoinAndPublishAsync(
        TopicText topic, OutgoingBatch batch, CancellationToken stop)
    {
        Options.RequireStore(topic.Name, batch.Options);
        using var reserved = PublishBudget.Reserve(topic.Name, batch, stop);
        await UseAsync(topic, stop).ConfigureAwait(false);
        try
        {
            var receipts = await _node.Messaging.Outgoing
                .PublishAsync(GetTopic(topic.Name), batch, stop)
                .ConfigureAwait(false);
            return PublishReceipt.Of(topic.Name, receipts);
        }
        catch (AcknowledgementException missing)
        {
            throw new AcknowledgementException(
                missing.Receipts, batch.Options.Acks.PeerCount, missing.Uncounted)
            {
                Published = PublishReceipt.Of(topic.Name, missing.Receipts),
            };
        }
    }

    private async Task<ImmutableArray<Receipt>> PublishEntryAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop)
    {
        using var reserved = PublishBudget.Reserve(topic.Name, batch, stop);
        return await _node.Messaging.Outgoing.PublishAsync(topic, batch, stop)
            .ConfigureAwait(false);
    }

    private async Task<Receipt> PublishOneAsync(
        TopicName topic, Payload payload, CancellationToken stop)
    {
        PublishValidator.Check(topic);
        PublishValidator.Check([payload], _node.Context.Options.Sizes);
        Options.RequireStore(topic, PublishOptions.Default);
        using var reserved = PublishBudget.Reserve(topic, payload, stop);
        return await _node.Messaging.Outgoing.PublishAsync(GetTopic(topic), payload, stop)
            .ConfigureAwait(false);
    }
}
