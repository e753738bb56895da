using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>State of an entity, and what later changes need to know of those before it.</summary>
internal sealed record HistorySnapshot<TState>(
    FoldSnapshot<TState> Fold, ImmutableArray<StampedLog> Logs, ulong SettledStamp);

/// <summary>An <see cref="EntityFold{TEvent, TState}"/> without its code.</summary>
/// <param name="State">The state.</param>
/// <param name="Last">Place of the last change.</param>
/// <param name="Count">Number of changes.</param>
/// <param name="Digest">Sum over their ids.</param>
/// <param name="Newest">The newest change of each log.</param>
/// <param name="CommandIds">Ids of the last commands.</param>
/// <param name="UnknownIn">Logs with an event that the program does not know.</param>
/// <param name="Failed">The last change that could not be applied.</param>
internal sealed record FoldSnapshot<TState>(
    TState State, ChangePlace? Last, long Count, UInt128 Digest,
    ImmutableArray<NewestChange> Newest, ImmutableArray<AuthorCommand> CommandIds,
    ImmutableArray<UInt128> UnknownIn, FailedChange? Failed)
{
    /// <inheritdoc cref="EntityFold{TEvent, TState}.Unreadable"/>
    public UnreadableChange? Unreadable { get; init; }
}

/// <summary>A change that cannot be decoded. Without an error, it has an unknown event.</summary>
internal sealed record UnreadableChange(EntityChange Change, string? Error);

/// <summary>The last change of a log that was applied: its entry, slot and stamp.</summary>
internal readonly record struct NewestChange(UInt128 Entry, UInt128 Log, long Seq, ulong Stamp);

/// <summary>Id of a command, and the node that stored its events.</summary>
internal readonly record struct AuthorCommand(Did Author, string Id)
{
    /// <inheritdoc cref="CommandMark.Content"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Content { get; init; }

    /// <inheritdoc cref="CommandMark.RepliesWithState"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RepliesWithState { get; init; }

    /// <summary>Hash of its events, if the same events of another node are skipped; else 0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public UInt128 Events { get; init; }

    /// <summary>The same for <see cref="CommandEvents.LooseHashOf"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public UInt128 LooseEvents { get; init; }
}

/// <summary>A change that could not be applied, and why.</summary>
internal sealed record FailedChange(EntityChange Change, string Reason);
