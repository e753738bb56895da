using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors;

/// <summary>Operations that read a topic.</summary>
public sealed partial class GossipNode : IGossipSubscriber
{
    internal MessageTypes Messages => _node.Messaging.Types;

    internal IncomingPipeline Incoming => _node.Messaging.Incoming;

    internal StoreWaits StoreWaits => _node.Context.StoreWaits;

    internal ILogger Logger => _node.Context.Logger;

    /// <summary>Is cancelled when the node shuts down.</summary>
    internal CancellationToken Stopping => _node.Context.Stopping;

    /// <inheritdoc/>
    public IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        if (FleetTopics.LabelOf(topic) is not null)
        {
            return SubscribeWhenReceivedAsync<T>(topic, options, cancellationToken);
        }

        options ??= new();
        if (PatternOf(topic) is { } pattern)
        {
            return options.StopAtEnd
                ? throw new ArgumentException("A pattern of topics cannot use StopAtEnd.")
                : SubscribeToPatternAsync<T>(pattern, options, cancellationToken);
        }

        var named = TopicText.Parse(topic);
        return MessageSubscription<T>.ReadAsync(
            _node.Context, Incoming, Messages, named.Name, options,
            stop => JoinAsReaderAsync(named, options, stop), cancellationToken);
    }

    /// <summary>
    /// Finds out what a start means on this node, for example which messages a cursor covers. The
    /// topic is joined if necessary.
    /// </summary>
    /// <exception cref="GossipException">
    /// cursor-…, position-ahead, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<ResolvedStart> ResolveStartAsync(
        string topic, StartAt start, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(start);
        var name = await UseAsync(topic, cancellationToken).ConfigureAwait(false);
        var found =
            await Incoming.FindStartAsync(name, start, cancellationToken).ConfigureAwait(false);
        return new(Incoming, GetTopic(name), found);
    }

    /// <summary>
    /// Reads a page of a topic after a position, in this node's order of delivery. If retention
    /// removed entries in between, <see cref="DeliveredEntry.Missed"/> says how many.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, position-ahead, store-…, stopped.
    /// </exception>
    public async Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        TopicName topic, long after, int entriesMax, CancellationToken stop = default)
    {
        var reader = ReaderOf(topic);
        Incoming.NoteReader(topic);
        await reader.CheckAsync(topic, after, stop).ConfigureAwait(false);
        return await reader.ReadAsync(after, entriesMax, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns all entries after a position, then new ones as they arrive: each once, in causal
    /// order. Retention does not wait for a slow reader: <see cref="DeliveredEntry.Missed"/> says
    /// how many entries it removed before they were read. Unless you need whole entries, use
    /// <see cref="IGossipSubscriber.SubscribeAsync{T}"/>, which returns messages.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, position-ahead, store-…; stopped, when the node stops.
    /// </exception>
    public async IAsyncEnumerable<DeliveredEntry> SubscribeAsync(
        TopicName topic, long after, [EnumeratorCancellation] CancellationToken stop = default)
    {
        // An iterator, so that an unknown topic is reported by the first read like other errors.
        using var progress = new ReaderProgress(ReaderKind.Reader) { Cancellation = stop };
        await foreach (var entry in
            FollowAsync(topic, new(after, 0), progress, stop).ConfigureAwait(false))
        {
            yield return entry;
        }
    }

    /// <summary>Follows a topic for a reader, and watches whether that reader is stuck.</summary>
    internal IAsyncEnumerable<DeliveredEntry> FollowAsync(
        TopicName topic, MessageOffset start, ReaderProgress progress, CancellationToken stop) =>
        FollowAsync(topic, start, progress, TopicReader.DefaultPageBytes, stop);

    internal IAsyncEnumerable<DeliveredEntry> FollowAsync(
        TopicName topic, MessageOffset start, ReaderProgress progress, int pageBytes,
        CancellationToken stop)
    {
        ReaderWatch.Add(progress, GetTopic(topic), start);
        Incoming.NoteReader(topic);
        return Incoming.Waiting(stop).ReaderOf(IdOf(topic), pageBytes)
            .FollowAsync(topic, start.Position, progress, stop);
    }

    /// <summary>
    /// Joins a topic and returns its present end, for a reader that must not miss what is published
    /// between this call and its first read.
    /// </summary>
    internal async Task<StartAt> CurrentEndAsync(string topic, CancellationToken stop) =>
        new StartAt.AtOffset(new(NewestOf(await UseAsync(topic, stop).ConfigureAwait(false)), 0));

    /// <inheritdoc cref="CarriedTopics.WaitUntilJoinedAsync"/>
    internal Task WaitUntilJoinedAsync(TopicName topic, CancellationToken stop) =>
        _node.Topics.WaitUntilJoinedAsync(topic, stop);

    /// <inheritdoc cref="IncomingPipeline.NewestOf"/>
    internal long NewestOf(TopicName topic) => Incoming.NewestOf(topic);

    /// <inheritdoc cref="StartFinder.FindAsync"/>
    internal async Task<MessageOffset> OffsetOfAsync(
        TopicName topic, StartAt start, CancellationToken stop) =>
        (await Incoming.FindStartAsync(topic, start, stop).ConfigureAwait(false)).Offset;

    /// <inheritdoc cref="TopicReader.CheckAsync"/>
    internal Task CheckAsync(TopicName topic, long position, CancellationToken stop) =>
        ReaderOf(topic).CheckAsync(topic, position, stop);

    /// <exception cref="GossipException">topic-unknown.</exception>
    internal TopicReader ReaderOf(TopicName topic) => Incoming.ReaderOf(topic);

    private async Task<IDurableSubscription?> JoinAsReaderAsync(
        TopicText topic, SubscribeOptions options, CancellationToken stop)
    {
        await StoreWaits.RepeatAsync(() => UseAsync(topic, stop), stop).ConfigureAwait(false);
        return await OpenIfNamedAsync(topic.Name, options, stop).ConfigureAwait(false);
    }

    private async Task<IDurableSubscription?> OpenIfNamedAsync(
        TopicName topic, SubscribeOptions options, CancellationToken stop) =>
        options.Name is { } name
            ? await OpenSubscriptionAsync(topic, name, options.Start, stop).ConfigureAwait(false)
            : null;
}
