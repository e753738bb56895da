namespace Gossip.Actors.Entities;

/// <summary>
/// One <see cref="Counter"/> under a key, which is the entity's id. A command is the number to add;
/// 0 only reads. Each is answered with the counter.
/// </summary>
public sealed class KeyCounter : ReplicatedEntity<long, KeyCounter.Added, Counter>
{
    /// <inheritdoc cref="KeyValue.Name"/>
    public const string Name = "kv-counter";

    protected internal override string TypeName => Name;

    internal override bool IsAttachedByReaders => true;

    protected internal override Counter Empty => default;

    protected internal override Decision Decide(Counter state, long command) =>
        command == 0 ? Reply(state) : Store(new Added(command));

    protected internal override Counter Apply(Counter state, Added change, EventContext context) =>
        state.Add(change.Number);

    [EventName("added")]
    public sealed record Added(long Number);
}
