using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Streams the names of the topics that have something new to read, so that a client can follow
/// many topics without a connection for each. The first event lists all present topics.
/// </summary>
internal sealed class TopicChangeRoute(
    GossipNode node, ServerSentEventWriter pump, TimeProvider time)
{
    /// <summary>The least time between two events of a topic. Each causes a request.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/topic-changes", StreamAsync).ReadsQuery("pattern").Needs(Scope.Read);

    private Task StreamAsync(HttpContext context)
    {
        var pattern = (string?)context.Request.Query["pattern"] is { } text
            ? PatternParameter.Parse(text, node) ?? throw ApiException.Invalid(
                "topic-invalid", "The parameter pattern must have a form such as site/*@OWNER.")
            : null;
        var topics = node.TopicsMatching(
            topic => pattern?.Matches(topic) != false && TopicLimit.Allows(context, topic.Value));
        return pump.RunAsync(
            context, "from now on", stop => WatchAsync(topics, stop),
            change => $"event: changed\ndata: {ApiJson.Text(change)}\n\n");
    }

    private async IAsyncEnumerable<TopicChangeShape> WatchAsync(
        MatchingTopics topics, [EnumeratorCancellation] CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var changes = new TurnQueue<TopicName>();
        var watching = topics.RunAsync(
            "A stream of topic changes", null,
            topic => CreateWatcher(topic, !topics.Initial.Contains(topic), changes), ended.Token);
        try
        {
            yield return new(
                [.. topics.Initial.Select(t => t.Name.Value).Order(StringComparer.Ordinal)]);
            while (await changes.NextAsync(stop) is { } change)
            {
                yield return new([change.Item.Value]);
                change.Dispose();
            }
        }
        finally
        {
            await ended.CancelAsync();
            await watching;
        }
    }

    /// <summary>
    /// The position is read now, because the client reads the topic as soon as it has been named.
    /// </summary>
    private MatchingTopics.Reader CreateWatcher(
        JoinedTopic topic, bool isNew, TurnQueue<TopicName> changes)
    {
        var reader = node.Incoming.ReaderOf(topic.Id);
        var reported = isNew ? 0 : reader.Newest;
        return async stop =>
        {
            while (true)
            {
                await reader.WaitBeyondAsync(reported, stop);
                reported = reader.Newest;
                await changes.OfferAsync(topic.Name, stop);
                await Task.Delay(Interval, time, stop);
            }
        };
    }
}
