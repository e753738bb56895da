using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Failures;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>What topic actors need of a running node. A test can run them without one.</summary>
internal interface ITopicActorHost
{
    /// <exception cref="GossipException">topic-unknown.</exception>
    TopicId IdOf(TopicName topic);

    /// <summary>Joins a public topic. A topic with an owner must have been joined.</summary>
    Task JoinAsync(TopicName topic, CancellationToken stop);

    TopicAudience AudienceOf(TopicName topic);

    /// <summary>Returns a selection that hides later copies; null if there are none.</summary>
    MessageSelection? SelectFirstCopies(TopicId topic);

    /// <summary>
    /// Returns the outputs of an actor for one entry with their message ids, and null for each that
    /// must not be published again.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    Task<Payload?[]> IdentifyAsync(
        string actor, TopicName topic, IReadOnlyList<ActorOutput> outputs, CancellationToken stop);

    Task PublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, PublishOptions options,
        CancellationToken stop);

    /// <summary>Starts an actor as a child of a topic.</summary>
    Task<IActorRef> SpawnAsync(TopicId topic, Props props, string name, CancellationToken stop);
}
