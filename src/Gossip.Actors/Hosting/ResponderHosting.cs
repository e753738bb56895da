using Akka.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>Runs responders in an application's host.</summary>
public static class ResponderHosting
{
    /// <summary>
    /// Answers the requests of a topic, so that each is answered by one of the application's
    /// instances. The responder takes requests once the application has started, and finishes them
    /// before the hosted services stop.
    /// </summary>
    /// <typeparam name="TResponder">
    /// Is resolved or created for each request, in a service scope of its own.
    /// </typeparam>
    /// <typeparam name="TRequest">See <see cref="IGossipResponder{TRequest, TReply}"/>.</typeparam>
    /// <typeparam name="TReply">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <param name="akka">The configuration that also gets <c>WithGossip</c>.</param>
    /// <param name="topic">
    /// The name of a topic, or a pattern such as <c>site/*@OWNER</c> for all matching topics of
    /// this node, including those that it joins later. A public topic is joined on first use.
    /// </param>
    /// <param name="options">Concurrency, and the subjects to answer.</param>
    public static AkkaConfigurationBuilder WithResponder<TResponder, TRequest, TReply>(
        this AkkaConfigurationBuilder akka, string topic, ResponderOptions? options = null)
        where TResponder : class, IGossipResponder<TRequest, TReply>
        where TRequest : notnull
        where TReply : notnull =>
        akka.AddToNode(
            new GossipBuilder().WithResponder<TResponder, TRequest, TReply>(topic, options));

    internal static async Task StartAsync<TResponder, TRequest, TReply>(
        GossipNode node, IServiceProvider services, MiddlewareRegistry middleware, string topic,
        ResponderOptions? options, CancellationToken stop)
        where TResponder : class, IGossipResponder<TRequest, TReply>
        where TRequest : notnull
        where TReply : notnull
    {
        var responders =
            await ScopedHandler<TResponder>.CreateAsync(services, middleware).ConfigureAwait(false);
        await DeferredStart.RunAsync(node, topic, typeof(TResponder).Name, StartNowAsync, stop)
            .ConfigureAwait(false);

        async Task StartNowAsync(CancellationToken cancellation)
        {
            var host = HostedHandlers.Of(services);
            var hosted = (options ?? new()) with
            {
                IsOnStandby = () => !host.IsRunning,
                FindDrainTime = () => host.AwaitsHandlers ? node.Lifecycle.Plan.Handlers : null,
            };
            var running = await node.Requests
                .StartResponderAsync<TRequest, TReply>(topic, RespondAsync, hosted, cancellation)
                .ConfigureAwait(false);
            host.AddDrain(node, running.Responder.DrainAsync);
        }

        async Task<TReply> RespondAsync(Message<TRequest> request, CancellationToken token)
        {
            var reply = await responders.RunAsync([request.AsObject()], null, AskAsync, token)
                .ConfigureAwait(false);
            return reply is TReply valid ? valid : throw new InvalidOperationException(
                $"{typeof(TResponder).Name} or its middleware has returned without a reply of the "
                + $"type {typeof(TReply).Name}.");

            async Task AskAsync(TResponder responder, MessageContext context) => context.Reply =
                await responder.RespondAsync(request, context.CancellationToken)
                    .ConfigureAwait(false);
        }
    }
}
