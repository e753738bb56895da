namespace Gossip.Actors.Entities;

/// <summary>A command for one entity. The actor of its class answers it.</summary>
/// <param name="Id">Id of the entity: 1 to 256 bytes of UTF-8.</param>
/// <param name="Command">A command that the class takes.</param>
public sealed record EntityCommand(string Id, object Command)
{
    /// <summary>
    /// Identifies the command, so that a retry counts once: 1 to 256 bytes of UTF-8. The last 256
    /// of an entity are remembered. A different command with a remembered id is refused with
    /// command-conflict. If two nodes store one command before they hear from each other, it
    /// counts once if their events are equal.
    /// </summary>
    public string? CommandId { get; init; }

    /// <summary>Nodes that must hold the events before the reply.</summary>
    public Acks Acks { get; init; } = Acks.Local;

    /// <summary>Whether the answer is an <see cref="EntityReply"/>.</summary>
    public bool WithPosition { get; init; }

    /// <summary>
    /// An event that this node must have before it decides: read your writes, on any node. After
    /// <c>times.acks-timeout</c> without it the answer is entity-behind.
    /// </summary>
    public EventId? After { get; init; }
}
