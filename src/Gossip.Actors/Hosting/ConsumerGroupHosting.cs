using System.Reflection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>Runs the workers of consumer groups in an application's host.</summary>
public static class ConsumerGroupHosting
{
    /// <summary>
    /// Runs a worker of a consumer group, so that each message of a topic is handled by one of the
    /// application's instances. The worker leaves the group before the hosted services stop.
    /// </summary>
    /// <typeparam name="THandler">
    /// Is resolved or created for each message, in a service scope of its own. An
    /// <see cref="IBatchHandler{T}"/> gets one scope for each batch.
    /// </typeparam>
    /// <typeparam name="TMessage">See <see cref="IMessageHandler{T}"/>.</typeparam>
    /// <param name="akka">The configuration that also gets <c>WithGossip</c>.</param>
    /// <param name="topic">
    /// The name of a topic, or a pattern such as <c>site/*@OWNER</c> for all matching topics of
    /// this node, including those that it joins later. A public topic is joined on first use.
    /// </param>
    /// <param name="group">
    /// The name under which the progress is kept: 1 to 48 letters, digits, dots, hyphens and
    /// underscores. The group belongs to the first application that registers it. A group with a
    /// new name begins at <see cref="ConsumerGroupOptions.Start"/>.
    /// </param>
    /// <param name="options">Concurrency, retries and the division of the work.</param>
    public static AkkaConfigurationBuilder WithConsumerGroup<THandler, TMessage>(
        this AkkaConfigurationBuilder akka, string topic, string group,
        ConsumerGroupOptions? options = null)
        where THandler : class, IMessageHandler<TMessage>
        where TMessage : notnull =>
        akka.AddToNode(
            new GossipBuilder().WithConsumerGroup<THandler, TMessage>(topic, group, options));

    /// <inheritdoc cref="GossipBuilder.WithEventHandler{THandler, TEvent}"/>
    public static AkkaConfigurationBuilder WithEventHandler<THandler, TEvent>(
        this AkkaConfigurationBuilder akka, string topic, string group,
        ConsumerGroupOptions? options = null)
        where THandler : class, IMessageHandler<TEvent>
        where TEvent : notnull =>
        akka.AddToNode(
            new GossipBuilder().WithEventHandler<THandler, TEvent>(topic, group, options));

    internal static async Task JoinAsync<THandler, TMessage>(
        GossipNode node, IServiceProvider services, MiddlewareRegistry middleware, string topic,
        string group, ConsumerGroupOptions? options, CancellationToken stop)
        where THandler : class, IMessageHandler<TMessage>
        where TMessage : notnull
    {
        var handlers =
            await ScopedHandler<THandler>.CreateAsync(services, middleware).ConfigureAwait(false);
        options = (options ?? new()) with
        {
            Owner = new(
                ApplicationOf(node, services),
                Buckets.HashOf($"{typeof(THandler)} {typeof(TMessage)}"))
            {
                Former = Shorten(options?.FormerApplicationName ?? ""),
            },
        };
        await DeferredStart.RunAsync(node, topic, group, StartAsync, stop).ConfigureAwait(false);

        async Task StartAsync(CancellationToken cancellation)
        {
            // The topic may have arrived from the hub during the shutdown.
            var host = HostedHandlers.Of(services);
            if (host.IsStopping)
            {
                return;
            }

            var joining = typeof(THandler).IsAssignableTo(typeof(IBatchHandler<TMessage>))
                ? node.Groups.JoinForBatchesAsync<TMessage>(
                    topic, group, HandleBatchAsync, options, cancellation)
                : node.Groups.JoinAsync<TMessage>(topic, group, HandleAsync, options, cancellation);
            var worker = await joining.ConfigureAwait(false);
            host.AddDrain(node, worker.LeaveAsync);
        }

        Task HandleAsync(Message<TMessage> message, CancellationToken token) => handlers.RunAsync(
            [message.AsObject()],
            group,
            (handler, context) => handler.HandleAsync(message, context.CancellationToken),
            token);

        Task HandleBatchAsync(IReadOnlyList<Message<TMessage>> all, CancellationToken token) =>
            handlers.RunAsync(
                [.. all.Select(message => message.AsObject())],
                group,
                (handler, context) => ((IBatchHandler<TMessage>)handler).HandleAsync(
                    context.Selected is { } some ? [.. some.Select(index => all[index])] : all,
                    context.CancellationToken),
                token);
    }

    private static string ApplicationOf(GossipNode node, IServiceProvider services) => Shorten(
        (node.Options.ApplicationName ?? services.GetService<IHostEnvironment>()?.ApplicationName)
            is { Length: > 0 } name ? name : Assembly.GetEntryAssembly()?.GetName().Name ?? "app");

    /// <summary>The name of a host has no limit, unlike the setting.</summary>
    private static string Shorten(string name) =>
        string.Concat(name.EnumerateRunes().Take(SeatSettings.ApplicationNameBytesMax));
}
