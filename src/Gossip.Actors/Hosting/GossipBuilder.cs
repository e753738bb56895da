using System.Text.Json;
using Akka.Hosting;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Features.Entities.Running;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>Configures a hosted node beyond its options.</summary>
public sealed class GossipBuilder
{
    private readonly List<Func<GossipNode, IServiceProvider, CancellationToken, Task>> _actors = [];
    private readonly List<Action<MessageTypes>> _messages = [];
    private readonly List<Action<MessageTypes>> _untyped = [];
    private readonly List<HostedOutbox> _outboxes = [];
    private readonly List<string> _actorTopics = [];
    private readonly List<Func<IServiceProvider, GossipDependencies>> _parts = [];
    private readonly List<JsonSerializerOptions> _json = [];

    internal GossipBuilder()
    {
    }

    /// <summary>Null under Akka.Hosting, which has already built its services.</summary>
    internal IServiceCollection? Services { get; init; }

    internal GossipOptions? Defaults { get; private set; }

    internal IEnumerable<HostedOutbox> Outboxes => _outboxes;

    /// <summary>Whether something is registered that only a node can run.</summary>
    internal bool NeedsNode => _actors.Count > 0;

    internal bool HasResponders { get; private set; }

    internal MiddlewareRegistry Middleware { get; set; } = new();

    /// <summary>Registers a type of message, which is sent as JSON.</summary>
    /// <param name="name">
    /// Letters, digits, '-', '_' and '.'. It is stored with every message, so keep it when you
    /// rename the class.
    /// </param>
    public GossipBuilder AddMessage<T>(string name)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        _messages.Add(messages => messages.Add<T>(name));
        return this;
    }

    /// <summary>
    /// Sets the options with which all messages are written and read as JSON, whether their types
    /// are registered before or after this call. An application has one instance of them.
    /// </summary>
    public GossipBuilder WithJsonOptions(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _json.Add(options);
        return this;
    }

    /// <summary>
    /// Opens a latest-value topic when the node starts, and lets services inject
    /// <see cref="ILatestValues{T}"/>. Inside <c>WithGossip</c>, injection also needs
    /// <see cref="GossipServiceCollectionExtensions.AddGossipLatest{T}"/>.
    /// </summary>
    public GossipBuilder AddLatest<T>(string topic, LatestOptions? options = null)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        DurableFeature.LatestValues.ThrowIfInMemory(topic);
        Services?.AddGossipLatest<T>(topic, options);
        _actors.Add((node, _, stop) => DeferredStart.RunAsync(
            node, topic, "latest", later => node.OpenLatestAsync<T>(topic, options, later), stop));
        return this;
    }

    /// <summary>
    /// Lets the readers of exactly this type also read messages that name no type, such as the
    /// plain JSON of a device. Such a message is unreadable if the type's serializer refuses it.
    /// </summary>
    /// <typeparam name="T">A type that is registered, before or after this call.</typeparam>
    public GossipBuilder AcceptUntyped<T>()
        where T : notnull
    {
        _untyped.Add(messages => messages.AcceptUntyped<T>());
        return this;
    }

    /// <summary>
    /// On a hub, gives each site a set of latest values of its own, and lets services inject
    /// <see cref="ISiteValues{T}"/>. Inside <c>WithGossip</c>, injection also needs
    /// <see cref="GossipServiceCollectionExtensions.AddGossipSiteValues{T}"/>. See
    /// <see cref="FleetSites.OpenValuesAsync{T}"/>.
    /// </summary>
    public GossipBuilder AddSiteValues<T>(string set, LatestOptions? options = null)
        where T : notnull
    {
        ValuesLabel.CheckSet(set);
        Services?.AddGossipSiteValues<T>(set, options);
        _actors.Add((node, _, stop) => node.Fleet.OpenValuesAsync<T>(set, options, stop));
        return this;
    }

    /// <inheritdoc cref="MessageTypes.PartitionBy{T}"/>
    public GossipBuilder PartitionBy<T>(Func<T, string?> key)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(key);
        _messages.Add(messages => messages.PartitionBy(key));
        return this;
    }

    /// <summary>
    /// Runs a worker of a consumer group, so that each message of a topic is handled by one of the
    /// application's instances. See
    /// <see cref="ConsumerGroupHosting.WithConsumerGroup{THandler, TMessage}"/>.
    /// </summary>
    public GossipBuilder WithConsumerGroup<THandler, TMessage>(
        string topic, string group, ConsumerGroupOptions? options = null)
        where THandler : class, IMessageHandler<TMessage>
        where TMessage : notnull
    {
        Middleware.AddHandler(typeof(THandler));
        _actors.Add((node, services, stop) => ConsumerGroupHosting.JoinAsync<THandler, TMessage>(
            node, services, Middleware, topic, group, options, stop));
        return this;
    }

    /// <summary>
    /// Runs a worker of a consumer group in another service's topic. It is like
    /// <c>WithConsumerGroup</c>, but always has
    /// <see cref="ConsumerGroupOptions.SkipUnknownTypes"/>, so that service can add types at any
    /// time.
    /// </summary>
    public GossipBuilder WithEventHandler<THandler, TEvent>(
        string topic, string group, ConsumerGroupOptions? options = null)
        where THandler : class, IMessageHandler<TEvent>
        where TEvent : notnull => WithConsumerGroup<THandler, TEvent>(
        topic, group, (options ?? new()) with { SkipUnknownTypes = true });

    /// <summary>
    /// Wraps all handlers of groups and all responders, whether they are registered before or after
    /// this call. The middleware that is registered first is the outermost.
    /// </summary>
    public GossipBuilder UseMiddleware<TMiddleware>()
        where TMiddleware : class, IMessageMiddleware
    {
        Middleware.Add(typeof(TMiddleware), null);
        return this;
    }

    /// <summary>
    /// Wraps one class of handler or responder, at this place in the order of all middleware. The
    /// host does not start if no group or responder has that class.
    /// </summary>
    public GossipBuilder UseMiddleware<TMiddleware, THandler>()
        where TMiddleware : class, IMessageMiddleware
        where THandler : class
    {
        Middleware.Add(typeof(TMiddleware), typeof(THandler));
        return this;
    }

    /// <summary>
    /// Answers the requests of a topic, so that each is answered by one of the application's
    /// instances. See <see cref="ResponderHosting.WithResponder{TResponder, TRequest, TReply}"/>.
    /// </summary>
    public GossipBuilder WithResponder<TResponder, TRequest, TReply>(
        string topic, ResponderOptions? options = null)
        where TResponder : class, IGossipResponder<TRequest, TReply>
        where TRequest : notnull
        where TReply : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        HasResponders = true;
        Middleware.AddHandler(typeof(TResponder));
        _actors.Add((node, services, stop) =>
            ResponderHosting.StartAsync<TResponder, TRequest, TReply>(
                node, services, Middleware, topic, options, stop));
        return this;
    }

    /// <summary>
    /// Publishes a message at each time that a cron expression names, by default in UTC. See
    /// <see cref="GossipNode.DeclareRecurringMessageAsync{T}"/>.
    /// </summary>
    /// <exception cref="GossipException">options-invalid, topic-in-memory.</exception>
    public GossipBuilder WithRecurringMessage<T>(
        string name, string cron, string topic, Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options = null)
        where T : notnull => Declare(Recurrence.Create(name, cron, topic, create, options));

    /// <summary>Declares a recurring message in a zone such as <c>Europe/Oslo</c>.</summary>
    /// <exception cref="GossipException">options-invalid, topic-in-memory.</exception>
    public GossipBuilder WithRecurringMessage<T>(
        string name, string cron, string timeZone, string topic, Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options = null)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(timeZone);
        return Declare(Recurrence.Create(name, cron, topic, create, options, timeZone));
    }

    /// <summary>Declares a recurring message in a time zone.</summary>
    /// <exception cref="GossipException">options-invalid, topic-in-memory.</exception>
    public GossipBuilder WithRecurringMessage<T>(
        string name, string cron, TimeZoneInfo timeZone, string topic,
        Func<DateTimeOffset, T> create, RecurringMessageOptions? options = null)
        where T : notnull => WithRecurringMessage(
        name, cron, topic, create, (options ?? new()) with { TimeZone = timeZone });

    /// <summary>
    /// Sets the options that apply where the configuration sets nothing, for example
    /// <see cref="GossipOptions.HighThroughput"/>. The configuration's section can then be absent.
    /// Not for a node that is given its <see cref="GossipOptions"/> directly.
    /// </summary>
    public GossipBuilder WithDefaults(GossipOptions defaults)
    {
        ArgumentNullException.ThrowIfNull(defaults);
        SharedRegistration.ThrowIfConflicting(
            nameof(WithDefaults), OptionsBinder.FindDifferences(Defaults ?? defaults, defaults));
        Defaults = defaults;
        return this;
    }

    /// <summary>
    /// Sets your own store, transport, keys or message serializers. Several calls add up. Inside
    /// <c>WithGossip</c>, take services from the second argument of
    /// <c>AddAkka((akka, services) => …)</c> instead.
    /// </summary>
    public GossipBuilder WithParts(Func<IServiceProvider, GossipDependencies> parts)
    {
        _parts.Add(parts);
        return this;
    }

    /// <inheritdoc cref="GossipAkka.WithTopicActor"/>
    public GossipBuilder WithTopicActor<T>(string topic, string? name = null)
        where T : TopicActor
    {
        DurableFeature.TopicActors.ThrowIfInMemory(topic);
        _actorTopics.Add(topic);
        _actors.Add((node, services, stop) =>
            TopicActorServices.AttachAsync<T>(node, services, topic, name, stop));
        return this;
    }

    /// <inheritdoc cref="GossipTopicActors.WithTopicActor"/>
    public GossipBuilder WithTopicActor<T>(string topic, string name, TopicActorOptions options)
        where T : TopicActor
    {
        ArgumentNullException.ThrowIfNull(options);
        DurableFeature.TopicActors.ThrowIfInMemory(topic);
        _actorTopics.Add(topic);
        _actors.Add((node, services, stop) =>
            TopicActorServices.AttachAsync<T>(node, services, topic, name, options, stop));
        return this;
    }

    /// <summary>
    /// Runs a class of replicated entities, whose constructor takes services. Inject
    /// <see cref="IReplicatedEntities{T}"/> to send commands. If the class has several topics, name
    /// one as the key of that service.
    /// </summary>
    /// <param name="topic">The topic that carries the events.</param>
    public GossipBuilder WithReplicatedEntity<T>(string topic)
        where T : ReplicatedEntity
    {
        DurableFeature.Entities.ThrowIfInMemory(topic);
        _actorTopics.Add(topic);

        // This comes first, because a handler may send a command before the other topics start.
        _actors.Insert(0, (node, _, _) =>
        {
            AttachedEntities.In(node.System).Register<T>(topic);
            return Task.CompletedTask;
        });
        _actors.Add(async (node, services, stop) =>
        {
            var entity = ActivatorUtilities.CreateInstance<T>(services);
            await node.AttachEntitiesAsync(new(topic), entity, stop).ConfigureAwait(false);

            // Akka's registry has one actor for each class, which is that of its first topic.
            var entities = AttachedEntities.In(node.System).Get<T>(topic);
            ActorRegistry.For(node.System).TryRegister<T>(entities.Actor);
        });
        return this;
    }

    /// <summary>
    /// Runs an outbox in the node's actor system, as
    /// <see cref="GossipOutboxExtensions.WithOutbox"/> does. After <c>AddGossip</c> that system is
    /// the node's own, so configure the journal and a serializer for its events in
    /// <see cref="GossipDependencies.Akka"/>.
    /// </summary>
    /// <param name="options">The events and the topic.</param>
    public GossipBuilder WithOutbox(OutboxOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        DurableFeature.Outboxes.ThrowIfInMemory(options.Topic);
        var outbox = new HostedOutbox(options);
        _outboxes.Add(outbox);
        _actors.Add((node, _, _) =>
        {
            outbox.Start(node);
            return Task.CompletedTask;
        });
        return this;
    }

    /// <summary>Starts the actors and workers in the order of their registration.</summary>
    internal async Task AttachAsync(
        GossipNode node, IServiceProvider services, CancellationToken stop)
    {
        if (HostInspection.IsActive)
        {
            return;
        }

        using var measurement = node.Lifecycle.Watch.Begin(StartStage.Intake);
        Middleware.ThrowIfHandlerIsUnknown();
        OutboxBacklogs.RequireStore(node, services);
        foreach (var attach in _actors)
        {
            await attach(node, services, stop).ConfigureAwait(false);
        }
    }

    /// <exception cref="ArgumentException">The name of a message is invalid or taken.</exception>
    internal GossipDependencies PartsOf(IServiceProvider services)
    {
        var all = _parts.Select(read => read(services)).DefaultIfEmpty(new()).ToList();
        var json = _json.Union(all.Select(one => one.Messages.JsonOptions))
            .OfType<JsonSerializerOptions>().ToArray();
        if (json.Length > 1)
        {
            throw new GossipException(
                GossipErrorCodes.OptionsInvalid,
                "The node has several instances of JsonSerializerOptions. Pass the same one to "
                + "each call of WithJsonOptions, and to each constructor of MessageTypes.");
        }

        if (json is [var options])
        {
            all.ForEach(one => one.Messages.Use(options));
        }

        var parts = all.Aggregate(Combine);
        _messages.ForEach(add => add(parts.Messages));
        _untyped.ForEach(accept => accept(parts.Messages));
        return HostInspection.IsActive
            ? StandInNode.PartsFor(parts)
            : parts with { ActorTopics = _actorTopics, IsHosted = true };
    }

    private static GossipDependencies Combine(GossipDependencies one, GossipDependencies other)
    {
        List<string> conflicts = [];
        var both = one with
        {
            Store = Pick(nameof(one.Store), one.Store, other.Store),
            Transport = Pick(nameof(one.Transport), one.Transport, other.Transport),
            Signer = Pick(nameof(one.Signer), one.Signer, other.Signer),
            KeyPassphrase = Pick(nameof(one.KeyPassphrase), one.KeyPassphrase, other.KeyPassphrase),
            SharedDatabase =
                Pick(nameof(one.SharedDatabase), one.SharedDatabase, other.SharedDatabase),
            Trust = Pick(nameof(one.Trust), one.Trust, other.Trust),
            Akka = Pick(nameof(one.Akka), one.Akka, other.Akka),
            PeerSources = [.. one.PeerSources.Union(other.PeerSources)],
        };
        SharedRegistration.ThrowIfConflicting(nameof(WithParts), conflicts);
        both.Messages.AddAll(other.Messages);
        return both;

        T Pick<T>(string name, T first, T second)
        {
            if (first is not (null or "") && second is not (null or "") && !first.Equals(second))
            {
                conflicts.Add(name);
            }

            return first is null or "" ? second : first;
        }
    }

    private GossipBuilder Declare(Recurrence recurrence)
    {
        _actors.Add((node, _, stop) => RecurringMessageHosting.StartAsync(node, recurrence, stop));
        return this;
    }
}
