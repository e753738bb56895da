using System.Collections.Immutable;

namespace Gossip.Actors.Entities;

/// <summary>
/// One <see cref="ObservedRemoveSet{T}"/> of texts under a key, which is the entity's id. Each
/// command is answered with the set.
/// </summary>
public sealed class KeySet
    : ReplicatedEntity<KeySet.Change, KeySet.Change, ObservedRemoveSet<string>>
{
    /// <inheritdoc cref="KeyValue.Name"/>
    public const string Name = "kv-set";

    protected internal override string TypeName => Name;

    internal override bool IsAttachedByReaders => true;

    protected internal override ObservedRemoveSet<string> Empty =>
        ObservedRemoveSet.Empty<string>();

    protected internal override Decision Decide(ObservedRemoveSet<string> state, Change command) =>
        command.Add.IsEmpty && !command.Remove.Any(state.Contains) ? Reply(state) : Store(command);

    protected internal override ObservedRemoveSet<string> Apply(
        ObservedRemoveSet<string> state, Change change, EventContext context) =>
        change.Add.Distinct().Aggregate(
            change.Remove.Aggregate(state, (set, member) => set.Remove(member, context)),
            (set, member) => set.Add(member, context));

    /// <summary>Removes members, then adds members; without any it only reads.</summary>
    [EventName("changed")]
    public sealed record Change(ImmutableArray<string> Add, ImmutableArray<string> Remove);
}
