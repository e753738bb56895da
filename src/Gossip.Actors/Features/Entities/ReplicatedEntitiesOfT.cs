using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Features.Entities;

/// <summary>Sends commands to the actor of a class, and reads what it shows.</summary>
internal sealed class ReplicatedEntities<T>(EntityHost host, IActorRef actor)
    : IReplicatedEntities<T>
    where T : ReplicatedEntity
{
    public IActorRef Actor => actor;

    public async Task<TReply> AskAsync<TReply>(
        EntityCommand command, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        using var reserved = command.Command is EntityMessage.ReadState or EntityMessage.ListIds
            ? default
            : host.Node.PublishBudget
                .ReserveAhead(host.Topic, () => CommandContent.SizeOf(command), stop);
        return await ReplicatedEntities
            .AskAsync<TReply>(host.Node, actor, command, stop, host.AwaitsFirstCatchUp())
            .ConfigureAwait(false);
    }

    public bool TryRead<TState>(string id, [MaybeNullWhen(false)] out TState state)
    {
        // An inspection wakes an entity even before the node has caught up.
        if (host.IsCaughtUp && !host.AwaitsFirstCatchUp()
            && host.States.TryGetValue(id, out var found))
        {
            state = (TState)found;
            return true;
        }

        state = default;
        return false;
    }

    public async IAsyncEnumerable<TState> WatchAsync<TState>(
        string id, [EnumeratorCancellation] CancellationToken stop = default)
    {
        while (true)
        {
            // The actor would give up after a while, which suits only a command.
            await host.Node.Conditions
                .WaitWhileAsync(host.Log.Id, _ => host.AwaitsFirstCatchUp(), stop)
                .ConfigureAwait(false);

            // It ends when the actor restarts; a new one gives the state again.
            var states = Channel.CreateBounded<object>(
                new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
            try
            {
                try
                {
                    await ReplicatedEntities.AskAsync<EntityMessage.Watch>(
                        host.Node, actor, new EntityMessage.Watch(id, states.Writer), stop)
                        .ConfigureAwait(false);
                }
                catch (GossipException e) when (e.Code == GossipErrorCodes.EntityRestarted
                    && host.Node.StoreWaits.Log.IsActive
                    && !host.Node.Stopping.IsCancellationRequested)
                {
                    // The actor cannot start before the outage ends.
                    continue;
                }

                await foreach (var state in states.Reader.ReadAllAsync(stop).ConfigureAwait(false))
                {
                    yield return (TState)state;
                }
            }
            finally
            {
                actor.Tell(new EntityMessage.Unwatch(id, states.Writer));
            }
        }
    }

    public Task<EntityReport> InspectAsync(string id, CancellationToken stop = default) =>
        ReplicatedEntities.AskAsync<EntityReport>(
            host.Node, actor, new EntityMessage.Inspect(id), stop);
}
