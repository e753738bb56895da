using System.Diagnostics.CodeAnalysis;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities;
using Gossip.Actors.Features.Entities.Running;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Entities of a class, for services that are created before the host has started; used after it.
/// </summary>
internal class HostedEntities<T>(HostedSystem hosted, SubscriberDrain drain)
    : IReplicatedEntities<T>
    where T : ReplicatedEntity
{
    protected virtual string? Topic => null;

    private ReplicatedEntities<T> Entities => AttachedEntities.In(hosted.System).Get<T>(Topic);

    public Task<TReply> AskAsync<TReply>(EntityCommand command, CancellationToken stop) =>
        Entities.AskAsync<TReply>(command, stop);

    public bool TryRead<TState>(string id, [MaybeNullWhen(false)] out TState state) =>
        Entities.TryRead(id, out state);

    public IAsyncEnumerable<TState> WatchAsync<TState>(string id, CancellationToken stop) =>
        drain.UntilShutdownAsync((_, either) => Entities.WatchAsync<TState>(id, either), stop);

    public Task<EntityReport> InspectAsync(string id, CancellationToken stop) =>
        Entities.InspectAsync(id, stop);
}

/// <summary>Entities of a class in the topic that a service names as its key.</summary>
internal sealed class KeyedEntities<T>(
    HostedSystem hosted, SubscriberDrain drain, [ServiceKey] string topic)
    : HostedEntities<T>(hosted, drain)
    where T : ReplicatedEntity
{
    protected override string Topic => topic;
}
