using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// The states of all entities of a class after the events of a frontier. The checkpointer writes
/// this manifest, then a <see cref="CheckpointPart"/> for each entity; it counts on a node once all
/// of them are there. Every other event comes after it, however old it is.
/// </summary>
/// <param name="Id">Its parts name it; a later one of the same frontier has a greater one.</param>
/// <param name="Previous">Id of the checkpoint that its states were computed from.</param>
/// <param name="Frontier">The entries whose events it contains.</param>
/// <param name="StateVersion">Of the class that computed it.</param>
/// <param name="Parts">Number of entities.</param>
/// <param name="Bytes">Size of all parts.</param>
internal sealed record Checkpoint(
    long Id, long Previous, Frontier Frontier, int StateVersion, long Parts, long Bytes)
{
    /// <summary>Header of the manifest: the class's name, a slash, and the id.</summary>
    public const string Header = Payload.CheckpointHeader;

    /// <summary>Header that a part has beside that one: the entity's id.</summary>
    public const string PartHeader = Payload.CheckpointPartHeader;

    public static readonly Checkpoint None = new(0, 0, Frontier.Empty, 0, 0, 0);

    /// <summary>Whether this one, or an earlier one, may have left out deleted entities.</summary>
    public bool Forgets { get; init; }

    /// <summary>
    /// Whether it was read from past the cut of its log. The index stores such a checkpoint under
    /// its negated id, so that a copy that counts can arrive beside it.
    /// </summary>
    [JsonIgnore]
    public bool IsWithdrawn => Id < 0;

    /// <summary>Orders checkpoints as <see cref="Outranks"/> does.</summary>
    [JsonIgnore]
    public (Int128 Entries, long Id) Rank => (Frontier.CountEntries(), Id);

    /// <summary>
    /// Whether this one counts rather than the other. The one that contains more does, not the
    /// later one: the owner may run from an old backup.
    /// </summary>
    public bool Outranks(Checkpoint other) => Rank.CompareTo(other.Rank) > 0;
}

/// <summary>One entity in a checkpoint; see <see cref="FoldSnapshot{TState}"/>.</summary>
internal sealed record CheckpointPart(
    JsonElement State, long Count, UInt128 Digest, ImmutableArray<NewestChange> Newest,
    ImmutableArray<AuthorCommand> CommandIds)
{
    /// <summary>Whether it was changed by a node that knew it before it was forgotten.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsIncomplete { get; init; }
}

/// <summary>An entity of which a checkpoint and its events give different states.</summary>
internal sealed record Dispute(string Entity, int StateVersion);
