namespace Gossip.Actors.Entities;

/// <summary>
/// One text under a key, which is the entity's id. The last write in the order counts; writes that
/// did not know each other are kept beside it until the next one.
/// </summary>
public sealed class KeyValue
    : ReplicatedEntity<KeyValueCommand, KeyValueEvent, MultiValueRegister<string>>
{
    /// <summary>Name of the class in commands and in the HTTP API.</summary>
    public const string Name = "kv";

    protected internal override string TypeName => Name;

    internal override bool IsAttachedByReaders => true;

    protected internal override MultiValueRegister<string> Empty =>
        MultiValueRegister.Empty<string>();

    protected internal override Decision Decide(
        MultiValueRegister<string> state, KeyValueCommand command) => command switch
        {
            KeyValueCommand.Put put => Store(new KeyValueEvent.Written(put.Value)),
            KeyValueCommand.Delete when !state.Versions.IsEmpty =>
                Store(new KeyValueEvent.Deleted()),
            _ => Reply(state),
        };

    protected internal override MultiValueRegister<string> Apply(
        MultiValueRegister<string> state, KeyValueEvent change, EventContext context) =>
        change is KeyValueEvent.Written written
            ? state.Set(written.Value, context)
            : state.Clear(context);
}

/// <summary>Each is answered with the values under the key.</summary>
public abstract record KeyValueCommand
{
    private KeyValueCommand()
    {
    }

    public sealed record Get : KeyValueCommand;

    public sealed record Put(string Value) : KeyValueCommand;

    public sealed record Delete : KeyValueCommand;
}

/// <summary>Events of a key.</summary>
public abstract record KeyValueEvent
{
    private KeyValueEvent()
    {
    }

    [EventName("written")]
    public sealed record Written(string Value) : KeyValueEvent;

    [EventName("deleted")]
    public sealed record Deleted : KeyValueEvent;
}
