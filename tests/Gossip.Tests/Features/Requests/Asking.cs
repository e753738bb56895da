using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>Sends and answers text requests, with limits that a busy machine does not reach.
/// </summary>
internal static class Asking
{
    public static readonly TimeSpan Long = TimeSpan.FromMinutes(2);

    public static GossipRequestOptions Patient { get; } =
        new() { Timeout = Long, ResponderWait = Long };

    /// <summary>For calls that are expected to find no responder.</summary>
    public static GossipRequestOptions Brief { get; } =
        Patient with { ResponderWait = TimeSpan.FromMilliseconds(300) };

    public static Task<string> AskAsync(
        this IGossipRequester node, string topic, string text,
        GossipRequestOptions? options = null) =>
        node.RequestAsync<string, string>(topic, text, options ?? Patient);

    /// <summary>Answers each request with a name and the request.</summary>
    public static Task<IAsyncDisposable> EchoAsync(
        this GossipNode node, string topic, string name) =>
        node.StartResponderAsync<string, string>(
            topic, (request, _) => Task.FromResult($"{name}:{request.Value}"));

    public static async Task<GossipException> FailureAsync(this Task call) =>
        await Assert.ThrowsAnyAsync<GossipException>(() => call);

    public static TopicRef RequestTopicOf(this GossipNode node, string topic) =>
        CompanionTopics.RequestsOf(node.GetTopic(node.Resolve(topic).Name).Id);

    /// <summary>Returns the bodies that a node holds in a topic.</summary>
    public static async Task<List<string>> ReadBodiesAsync(this GossipNode node, TopicName topic)
    {
        List<string> bodies = [];
        var position = 0L;

        // A page ends after 1 MiB, however few entries it has.
        while (await node.ReadAsync(topic, position, 1000) is [.., var last] page)
        {
            var payloads = page.SelectMany(entry => entry.Payloads);
            bodies.AddRange(payloads.Select(payload => Encoding.UTF8.GetString(payload.Data.Span)));
            position = last.Position;
        }

        return bodies;
    }

    public static async Task JoinRequestsAsync(this GossipNode node, string topic)
    {
        await node.JoinAsync(new TopicName(topic));
        await node.JoinAsync(node.RequestTopicOf(topic));
    }

    /// <summary>Starts a node through which its peers can send each other requests.</summary>
    public static async Task<GossipNode> StartRelayAsync(this Cluster cluster, string topic)
    {
        var relay = await cluster.StartAsync("relay", null);
        await relay.JoinRequestsAsync(topic);
        return relay;
    }

    public static Task WaitForRoutesAsync(this GossipNode node, string topic, int connected) =>
        Cluster.UntilAsync(
            () => Task.FromResult(connected == node.Requests.Routes
                .In(node.RequestTopicOf(topic).Id).Count(route => route.IsConnected)),
            () => $"The node does not have {connected} direct routes.");

    public static Task WaitForQueuedRequestAsync(this GossipNode node) => Cluster.UntilAsync(
        () => Task.FromResult(node.Requests.Responders.Any(own => own.HasWaitingRequests)),
        () => "No request waits for a handler.");

    /// <summary>Waits for a relayed request in the memory topic.</summary>
    public static Task WaitForRequestAsync(this GossipNode node, string topic, string text) =>
        Cluster.UntilAsync(
            async () => (await node.ReadBodiesAsync(node.RequestTopicOf(topic).Name))
                .Contains(text),
            () => $"The request '{text}' has not arrived.");
}
