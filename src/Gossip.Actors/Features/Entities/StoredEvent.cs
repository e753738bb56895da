namespace Gossip.Actors.Entities;

/// <summary>An event that this node stored, for its side effects.</summary>
/// <param name="Id">Id of the entity.</param>
/// <param name="Event">The event.</param>
/// <param name="State">A state that has this event, and maybe later ones.</param>
/// <param name="Key">
/// 32 hexadecimal digits to pass on as an idempotency key, or as the key of a publish. It is the
/// same for each attempt, and on two nodes that took one <see cref="EntityCommand.CommandId"/>.
/// </param>
public sealed record StoredEvent<TEvent, TState>(string Id, TEvent Event, TState State, string Key);
