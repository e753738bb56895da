using Akka.Actor;
using Gossip.Actors.Features.Entities;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Entities;

/// <summary>Starts a class of replicated entities on a node.</summary>
public static class ReplicatedEntities
{
    /// <summary>
    /// Runs a class of entities whose events travel in a topic; joins the topic if it is not
    /// carried yet. Attach it again after each start of the node. A topic carries several classes.
    /// </summary>
    /// <param name="node">The node that takes commands.</param>
    /// <param name="topic">
    /// A topic with an owner, of which retention then removes only what checkpoints contain; or a
    /// public one of which this node removes nothing.
    /// </param>
    /// <param name="entity">Serves all ids.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="GossipException">
    /// entity-class, entity-topic, actor-name, actor-exists, topic-in-memory, store-…, stopped.
    /// </exception>
    public static async Task<IReplicatedEntities<T>> AttachEntitiesAsync<T>(
        this GossipNode node, TopicName topic, T entity, CancellationToken stop = default)
        where T : ReplicatedEntity
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(entity);
        entity.Check();
        Check(node, topic);
        node.Replayed.Add(topic.Value);
        await node.JoinByNameAsync(topic, stop).ConfigureAwait(false);
        var log = node.EntityTopicOf(topic);
        if (topic.IsPublic && await log.HasForgottenAsync(stop).ConfigureAwait(false))
        {
            throw new GossipException(
                "entity-topic",
                $"Old entries of '{topic}' were deleted, but entities need all entries. Use "
                + "another topic, or a node that still has them.");
        }

        var history = await log.HistoryAsync(stop).ConfigureAwait(false);
        var host = new EntityHost(node, topic, entity.TypeName, history.Id);
        if (entity.HasSideEffects && log.SharedStore is { } shared)
        {
            await VacantEffects.BeginAsync(host, shared, stop).AbandonOn(stop)
                .ConfigureAwait(false);
        }

        node.Conditions.AddEntityClass(node.GetTopic(topic).Id, host.Type);
        var registration = new TopicActorRegistration(topic, host.Type, entity.ActorIn(host))
        {
            StartsOnDemand = entity.IsAttachedByReaders,
            Traits = entity.IsAttachedByReaders ? "" : entity.Traits,
        };
        var actor = await node.JoinAndAttachAsync(registration, stop).ConfigureAwait(false);
        if (!topic.IsPublic && !entity.IsAttachedByReaders)
        {
            await log.HoldAsync(host.Type, position: 0).AbandonOn(stop).ConfigureAwait(false);
        }

        var entities = new ReplicatedEntities<T>(host, actor);
        AttachedEntities.In(node.System).Add(host, entities);
        return entities;
    }

    /// <summary>Returns an entity's state and newest events, for people.</summary>
    /// <exception cref="GossipException">entity-unknown, actor-parked.</exception>
    internal static Task<EntityReport> InspectEntityAsync(
        this GossipNode node, TopicName topic, string type, string id,
        CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        var actor = AttachedEntities.In(node.System).Find(topic, type)
            ?? throw new GossipException(
                "entity-unknown",
                $"This node does not run entities of type '{type}' in topic '{topic}'.");
        return AskAsync<EntityReport>(node, actor, new EntityMessage.Inspect(id), stop);
    }

    /// <summary>
    /// Asks the actor of a class; a message to one that has just ended is never answered.
    /// </summary>
    /// <exception cref="GossipException">entity-restarted: there was no answer in time.</exception>
    internal static async Task<T> AskAsync<T>(
        GossipNode node, IActorRef actor, object message, CancellationToken stop,
        bool awaitsCatchUp = false)
    {
        // Acknowledgements may take one such time; the second is for all else.
        var times = node.Options.Times;
        var most = (2 * times.AcksTimeout) + (awaitsCatchUp ? times.CatchUpTimeout : default);
        try
        {
            return await actor.Ask<T>(message, most, stop).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            throw new GossipException(
                "entity-restarted",
                $"The entities did not answer within {most.TotalSeconds} s, because their actor is "
                + "restarting or is still reading the topic. The command may or may not have been "
                + "stored. Retry with the same command id.",
                e);
        }
    }

    /// <summary>
    /// Refuses a public topic from which entries may be removed: nobody writes checkpoints there.
    /// </summary>
    private static void Check(GossipNode node, TopicName topic)
    {
        DurableFeature.Entities.ThrowIfInMemory(topic.Value);
        node.Options.RequireStore("An entity, a kv key or a counter in the topic", topic.Value);
        if (topic.IsPublic && node.DeletesFrom(topic))
        {
            throw new GossipException(
                "entity-topic",
                $"The settings in gossip.retention may delete old entries of '{topic}', but "
                + "entities need all entries. Add the topic to retention.protected, or use an "
                + "owned topic, whose owner writes checkpoints.");
        }
    }
}
