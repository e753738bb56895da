using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Failures;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Connects topic actors to the topics of their node.</summary>
internal sealed class TopicActorHost(
    CarriedTopics topics, TopicAdministration administration, MessagePipelines messaging,
    ActorOutputIds ids, TrustGatePolicies policies, SignalRouter router)
    : ITopicActorHost
{
    public TopicId IdOf(TopicName topic) => topics.IdOf(topic);

    public async Task JoinAsync(TopicName topic, CancellationToken stop)
    {
        if (topic.IsPublic && !topics.IsReady(topic) && !topics.IsOnlyLabel(topic))
        {
            await administration.JoinAsync(topic, null, stop).ConfigureAwait(false);
        }

        // This explains a label, or a topic with an owner that is not joined.
        IdOf(topic);
    }

    public TopicAudience AudienceOf(TopicName topic) =>
        new(topics.ScopeOf(IdOf(topic)), policies.Of(IdOf(topic)));

    public MessageSelection SelectFirstCopies(TopicId topic) =>
        messaging.Incoming.SelectionOf(topic, ReadPolicy.Copies);

    public Task<Payload?[]> IdentifyAsync(
        string actor, TopicName topic, IReadOnlyList<ActorOutput> outputs,
        CancellationToken stop) => ids.IdentifyAsync(actor, new(IdOf(topic), topic), outputs, stop);

    public Task PublishAsync(
        TopicName topic, ImmutableArray<Payload> payloads, PublishOptions options,
        CancellationToken stop) => messaging.Outgoing
        .PublishAsync(new(IdOf(topic), topic), OutgoingBatch.Of(payloads, options), stop);

    public Task<IActorRef> SpawnAsync(
        TopicId topic, Props props, string name, CancellationToken stop) =>
        router.ActorOf(new MachineId.Topic(topic))
            .Ask<IActorRef>(new TopicReplicaActor.Attachment(props, name), stop);
}
