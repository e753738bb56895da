using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>The classes of entities that run in an actor system.</summary>
internal sealed class AttachedEntities : IExtension
{
    private readonly ConcurrentDictionary<Type, object> _classes = new();
    private readonly ConcurrentDictionary<(TopicName, string), IActorRef> _actors = new();
    private readonly ConcurrentDictionary<(TopicName, Type), object> _byTopic = new();
    private readonly ConcurrentDictionary<Type, ImmutableList<string>> _registered = new();

    /// <summary>Topics in which a class of keys has events, with one such class.</summary>
    public ConcurrentDictionary<TopicName, string> WithKeys { get; } = new();

    public static AttachedEntities In(ActorSystem system) =>
        system.WithExtension<AttachedEntities, Provider>();

    /// <summary>
    /// Notes a topic that the host has for a class. Only these can make an injection ambiguous,
    /// because a request over HTTP can attach a built-in class to any other topic.
    /// </summary>
    public void Register<T>(string topic)
        where T : ReplicatedEntity =>
        _registered.AddOrUpdate(typeof(T), [topic], (_, all) => all.Remove(topic).Add(topic));

    public void Add<T>(EntityHost host, ReplicatedEntities<T> entities)
        where T : ReplicatedEntity
    {
        _classes.TryAdd(typeof(T), entities);
        _actors[(host.Topic, host.Type)] = entities.Actor;
        _byTopic[(host.Topic, typeof(T))] = entities;
    }

    /// <summary>Forgets a class whose actor has stopped in a topic.</summary>
    public void Remove<T>(TopicName topic, string type)
        where T : ReplicatedEntity
    {
        _actors.TryRemove((topic, type), out _);
        WithKeys.TryRemove(topic, out _);
        if (_byTopic.TryRemove((topic, typeof(T)), out var entities))
        {
            _classes.TryRemove(new(typeof(T), entities));
        }
    }

    /// <summary>The entities of a class in a topic; null when they were not attached.</summary>
    public IReplicatedEntities<T>? Find<T>(TopicName topic)
        where T : ReplicatedEntity =>
        (IReplicatedEntities<T>?)_byTopic.GetValueOrDefault((topic, typeof(T)));

    /// <summary>The actor of a class in a topic; null when none runs.</summary>
    public IActorRef? Find(TopicName topic, string type) =>
        _actors.GetValueOrDefault((topic, type));

    /// <summary>Returns the entities of a class in a topic, or else in its only topic.</summary>
    /// <exception cref="GossipException">not-started.</exception>
    /// <exception cref="InvalidOperationException">The class has several topics.</exception>
    public ReplicatedEntities<T> Get<T>(string? topic = null)
        where T : ReplicatedEntity
    {
        if (topic is null && _registered.GetValueOrDefault(typeof(T)) is [_, _, ..] topics)
        {
            throw new InvalidOperationException(
                $"IReplicatedEntities<{typeof(T).Name}> is ambiguous, because the class is "
                + $"registered for '{string.Join("' and '", topics.Order(StringComparer.Ordinal))}"
                + "'. Choose one with the attribute [FromKeyedServices(\"TOPIC\")] on the "
                + "parameter.");
        }

        var entities = topic is null ? _classes.GetValueOrDefault(typeof(T)) : Find<T>(new(topic));
        return (ReplicatedEntities<T>?)entities ?? throw new GossipException(
            "not-started",
            $"No entities of {typeof(T).Name} are running{(topic is null ? "" : $" in '{topic}'")}"
            + ". Register them with WithReplicatedEntity, and start the host.");
    }

    private sealed class Provider : ExtensionIdProvider<AttachedEntities>
    {
        public override AttachedEntities CreateExtension(ExtendedActorSystem system) => new();
    }
}
