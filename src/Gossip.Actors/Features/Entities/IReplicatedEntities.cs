using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Entities;

/// <summary>The entities of one class on this node.</summary>
public interface IReplicatedEntities<T>
    where T : ReplicatedEntity
{
    /// <summary>
    /// Sends a command and returns its reply, when what it stored is durable here. No other node is
    /// needed.
    /// </summary>
    /// <exception cref="GossipException">
    /// command-refused: the entity's class refused it. command-known: this command was stored
    /// before, and its reply cannot be repeated. command-conflict: a different command has this id.
    /// entity-behind, entity-busy, entity-deleted, entity-id, entity-incomplete,
    /// entity-newer, entity-unreadable, actor-parked; store-…, stopped,
    /// entity-restarted: nothing was stored, or it is unknown: retry with the same command id.
    /// </exception>
    Task<TReply> AskAsync<TReply>(EntityCommand command, CancellationToken stop = default);

    /// <summary>As above.</summary>
    Task<TReply> AskAsync<TReply>(string id, object command, CancellationToken stop = default) =>
        AskAsync<TReply>(new(id, command), stop);

    /// <summary>
    /// Returns the state of an entity that is in memory, because it was used lately, without
    /// waiting.
    /// </summary>
    bool TryRead<TState>(string id, [MaybeNullWhen(false)] out TState state);

    /// <summary>
    /// Returns the state of an entity, then each new one; a slow reader gets the newest alone.
    /// </summary>
    /// <exception cref="GossipException">
    /// actor-parked, entity-behind, entity-restarted.
    /// </exception>
    IAsyncEnumerable<TState> WatchAsync<TState>(string id, CancellationToken stop = default);

    /// <summary>Returns an entity's state and newest events, for people.</summary>
    Task<EntityReport> InspectAsync(string id, CancellationToken stop = default);
}
