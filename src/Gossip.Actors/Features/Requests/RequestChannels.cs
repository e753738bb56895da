using System.Collections.Concurrent;

namespace Gossip.Actors.Features.Requests;

/// <summary>Opens the channel of a topic when a caller or a responder first needs it. Thread-safe.
/// </summary>
internal sealed class RequestChannels(RequestParts parts, NodeFacts facts)
{
    /// <summary>Short compared with the minute for which messages are kept by default.</summary>
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<TopicId, RequestChannel> _open = new();
    private RunningJob? _expiry;

    /// <exception cref="GossipException">topic-reserved.</exception>
    public static void ThrowIfReserved(TopicName topic)
    {
        PublishValidator.Check(topic);

        // The access rules reach from a topic to its companions, but not on to theirs.
        if (CompanionTopics.SourceOf(topic) is not null)
        {
            throw new GossipException(
                GossipErrorCodes.TopicReserved,
                $"'{topic}' belongs to another topic, so it cannot have requests.");
        }
    }

    /// <exception cref="GossipException">topic-unknown, topics-too-many, store-…, stopped.
    /// </exception>
    public ValueTask<RequestChannel> OpenAsync(TopicId source, CancellationToken stop) =>
        OpenAsync(source, standIn: null, stop);

    /// <summary>
    /// Opens the channel of a public topic whose join was deferred. The channel still ends when the
    /// topic is left, because its companion is left with it.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, topics-too-many, stopped.</exception>
    public ValueTask<RequestChannel> OpenUnjoinedAsync(TopicRef source, CancellationToken stop)
    {
        facts.RequestScopes[source.Id] = parts.Context.Options.ScopeOf(source.Name);
        return OpenAsync(source.Id, new JoinedTopic(source), stop);
    }

    private async ValueTask<RequestChannel> OpenAsync(
        TopicId source, JoinedTopic? standIn, CancellationToken stop)
    {
        if (_open.TryGetValue(source, out var open) && !open.IsClosed)
        {
            return open;
        }

        // While a topic is being left, joining its companion would leave that one behind.
        if (parts.Topics.IsStopped(source) && (standIn is null || parts.Topics.Has(source)))
        {
            throw CallErrors.TopicLeft;
        }

        var companion = CompanionTopics.RequestsOf(source);
        if (!parts.Topics.IsReady(companion.Name) || parts.Topics.FindJoined(companion.Id) is null)
        {
            await parts.Administration.JoinAsNewAsync(companion, stop).ConfigureAwait(false);
        }

        lock (_gate)
        {
            if (!_open.TryGetValue(source, out open) || open.IsClosed)
            {
                open = new(parts, standIn ?? GetJoined(source), GetJoined(companion.Id), Forget);
                _open[source] = open;
                _expiry ??= parts.Jobs.Start(Job.Every(
                    ExpiryInterval, "request-expiry", "The node cannot delete expired requests",
                    parts.Routes.RemoveExpired));
            }

            return open;
        }
    }

    private void Forget(RequestChannel ended) =>
        _open.TryRemove(KeyValuePair.Create(ended.Topic.Id, ended));

    private JoinedTopic GetJoined(TopicId topic) =>
        parts.Topics.FindJoined(topic) ?? throw CallErrors.TopicLeft;
}
