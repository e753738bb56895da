using Gossip.Actors.Features.Requests;

namespace Gossip.Actors;

/// <summary>Request and reply.</summary>
public sealed partial class GossipNode : IGossipRequester
{
    internal RequestService Requests => _features.Requests;

    internal DeferredJoins DeferredJoins => _node.Frame.DeferredJoins;

    /// <inheritdoc/>
    public async Task<TReply> RequestAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull
    {
        var reply = await RequestMessageAsync<TRequest, TReply>(
            topic, request, options, cancellationToken).ConfigureAwait(false);
        return reply.Value;
    }

    /// <summary>
    /// Sends a request like <see cref="RequestAsync"/>, and returns the reply with its author and
    /// its headers.
    /// </summary>
    /// <inheritdoc cref="IGossipRequester.RequestAsync"/>
    public Task<Message<TReply>> RequestMessageAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull => Requests.RequestAsync<TRequest, TReply>(
        topic, request, options ?? GossipRequestOptions.Default, cancellationToken);

    /// <summary>
    /// Starts to answer requests on this node. If several nodes do so for a topic, each request
    /// goes to one of them. Start the responder again after each start of the node.
    /// </summary>
    /// <typeparam name="TRequest">See <see cref="IGossipResponder{TRequest, TReply}"/>.</typeparam>
    /// <typeparam name="TReply">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <param name="topic">
    /// The name of a topic, or a pattern such as <c>site/*@OWNER</c> for all matching topics of
    /// this node, including those that it joins later. A public topic is joined on first use.
    /// </param>
    /// <param name="handler">See <see cref="IGossipResponder{TRequest, TReply}.RespondAsync"/>.
    /// </param>
    /// <param name="options">Concurrency, and the subjects to answer.</param>
    /// <param name="cancellationToken">Cancels the start, not the responder.</param>
    /// <returns>Dispose of it to stop the responder. Otherwise, it stops with the node.</returns>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    /// <exception cref="GossipException">message-type-unknown, topic-…, store-…, stopped.
    /// </exception>
    public async Task<IAsyncDisposable> StartResponderAsync<TRequest, TReply>(
        string topic, Func<Message<TRequest>, CancellationToken, Task<TReply>> handler,
        ResponderOptions? options = null, CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull =>
        await Requests.StartResponderAsync(topic, handler, options ?? new(), cancellationToken)
            .ConfigureAwait(false);
}
