using System.Collections.Immutable;

namespace Gossip.Actors.Entities;

/// <summary>Says whether a checkpoint counts.</summary>
public enum CheckpointState
{
    /// <summary>It is the newest checkpoint of its class, and counts on every node.</summary>
    Current,

    /// <summary>
    /// A fork or a revocation has cut it off, and this node has deleted events that it contains.
    /// </summary>
    Withdrawn,

    /// <summary>A member has published a copy of a withdrawn checkpoint for the owner.</summary>
    Offered,
}

/// <summary>A checkpoint of replicated entities that a node holds.</summary>
/// <param name="Type">The name of the entity class.</param>
/// <param name="Id">The checkpoint's id, which is usually its time in Unix milliseconds.</param>
/// <param name="Author">The node that wrote or offered it.</param>
/// <param name="Entities">The number of entities in it.</param>
/// <param name="State">Whether it counts.</param>
public sealed record CheckpointStatus(
    string Type, long Id, Did Author, long Entities, CheckpointState State)
{
    /// <summary>
    /// The owner and the successors that have not acknowledged it yet. Its events are not deleted
    /// until they have.
    /// </summary>
    public ImmutableArray<Did> Missing { get; init; } = [];
}
