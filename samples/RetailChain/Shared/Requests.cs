using Gossip.Actors;

namespace RetailChain;

/// <summary>A recipe for a request and its reply, in a topic that both sides can write.</summary>
public static class Requests
{
    /// <exception cref="TimeoutException">No reply has arrived in time.</exception>
    public static async Task<TReply> RequestAsync<TReply>(
        this GossipNode node, string topic, object request, TimeSpan timeout,
        CancellationToken cancellationToken)
        where TReply : notnull
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        var id = Guid.CreateVersion7().ToString();
        try
        {
            // The request expires, so it is not handled long after its caller has given up.
            var sent = await node.PublishAsync(
                topic, request, new() { MessageId = id, TimeToLive = timeout }, deadline.Token);

            // The reply is stored, so it cannot be missed by subscribing only now.
            var replies = node.SubscribeAsync<TReply>(topic, new()
            {
                Start = StartAt.After(sent.Position),
                Filter = new() { Subject = ReplySubject(id) },
            }, deadline.Token);
            return (await replies.FirstAsync(deadline.Token)).Value;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"No reply to {request} has arrived within {timeout}.");
        }
    }

    public static Task ReplyAsync<TRequest>(
        this IGossipPublisher publisher, Message<TRequest> request, object reply,
        CancellationToken cancellationToken)
        where TRequest : notnull =>
        publisher.PublishAsync(
            request.Topic, reply, new() { Subject = ReplySubject(request.MessageId) },
            cancellationToken);

    private static string ReplySubject(string? requestId) => $"reply.{requestId}";
}
