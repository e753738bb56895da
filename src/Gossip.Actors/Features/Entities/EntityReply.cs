namespace Gossip.Actors.Entities;

/// <summary>The answer to a command with <see cref="EntityCommand.WithPosition"/>.</summary>
/// <param name="Value">What the entity replied.</param>
/// <param name="Position">
/// The entry with the events of the command; if it stored none, with the entity's last event. Null
/// when there is none. For <see cref="EntityCommand.After"/> on another node.
/// </param>
public sealed record EntityReply(object Value, EventId? Position);
