using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Entities;

/// <summary>A class of replicated entities; derive from the generic one.</summary>
public abstract class ReplicatedEntity
{
    private protected ReplicatedEntity()
    {
    }

    /// <summary>
    /// Name that is stored with each event, the same on all nodes: letters, digits, '-', '_', '.'.
    /// By default that of the class; set it, so that the class can be renamed.
    /// </summary>
    protected internal virtual string TypeName => GetType().Name;

    /// <summary>
    /// Version of the state and of what events do to it, stored with each checkpoint. Raise it when
    /// either changes, on the checkpointer last: an older class cannot read its checkpoints.
    /// </summary>
    protected internal virtual int StateVersion => 1;

    /// <summary>
    /// Whether a mere read attaches it to any topic. Then retention goes on until it has events.
    /// </summary>
    internal virtual bool IsAttachedByReaders => false;

    /// <inheritdoc cref="TopicActorRegistration.Traits"/>
    internal abstract string Traits { get; }

    internal abstract bool HasSideEffects { get; }

    /// <summary>Is told when a member of an event or a state does not fit its JSON.</summary>
    internal Action<Type, Exception>? OnIncomplete { get; set; }

    /// <summary>Returns what creates the actor that runs all entities of this class in a topic.
    /// </summary>
    internal abstract Func<TopicActor> ActorIn(EntityHost host);

    /// <exception cref="GossipException">entity-class: what the class must not have.</exception>
    internal abstract void Check();
}

/// <summary>
/// A class of small states, each with an id, that every node may change, also alone behind a
/// partition. The state is a function of the set of its events, applied in one order that is the
/// same on every node: an event that arrives late is put in its place, and what follows is applied
/// again. One instance serves all ids.
/// </summary>
/// <typeparam name="TCommand">What is asked of an entity; never leaves the node.</typeparam>
/// <typeparam name="TEvent">
/// What is stored and replicated: immutable types with an <see cref="EventNameAttribute"/> that
/// derive from it.
/// </typeparam>
/// <typeparam name="TState">An immutable type.</typeparam>
public abstract class ReplicatedEntity<TCommand, TEvent, TState> : ReplicatedEntity
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    /// <summary>State of an entity without events.</summary>
    protected internal abstract TState Empty { get; }

    /// <summary>
    /// Decides what a command changes, on the node that took it. May refuse, read a clock and use
    /// services.
    /// </summary>
    protected internal abstract Decision Decide(TState state, TCommand command);

    /// <summary>
    /// Returns the state after an event. Runs on every node for every event, in the same order
    /// everywhere, some events several times: a pure function of its arguments. If it throws, the
    /// events of that command change nothing, on every node alike.
    /// </summary>
    protected internal abstract TState Apply(TState state, TEvent change, EventContext context);

    /// <summary>
    /// Whether the entity is deleted for good: no later event in the order is applied, concurrent
    /// ones included, and commands get entity-deleted. A pure function; <see cref="Apply"/> decides
    /// who may delete.
    /// </summary>
    protected internal virtual bool IsDeleted(TState state) => false;

    /// <summary>
    /// Reads the state from a checkpoint of an older <see cref="ReplicatedEntity.StateVersion"/>. A
    /// pure function; by default the JSON is read as the present type.
    /// </summary>
    protected internal virtual TState Upgrade(int version, JsonElement state) =>
        EntityJson.Read<TState>(state, OnIncomplete);

    /// <summary>
    /// Performs the side effects of an event once it is durable, on the node that stored it alone,
    /// one event after the other and beside the commands. After an exception or a crash it is
    /// called again with the same <see cref="StoredEvent{TEvent, TState}.Key"/>; later ones wait.
    /// </summary>
    protected internal virtual Task OnStoredAsync(
        StoredEvent<TEvent, TState> stored, CancellationToken stop) => Task.CompletedTask;

    /// <summary>Whether the class overrides <see cref="OnStoredAsync"/>.</summary>
    internal sealed override bool HasSideEffects => ((Delegate)OnStoredAsync).Method.DeclaringType
        != typeof(ReplicatedEntity<TCommand, TEvent, TState>);

    internal sealed override string Traits =>
        $"{GetType()}\n{typeof(TEvent)}\n{EntityRules<TCommand, TEvent, TState>.EventNames}"
            .TrimEnd();

    /// <summary>Stores events, all or none, and replies when they are durable.</summary>
    protected static Decision Store(params ImmutableArray<TEvent> events) =>
        new(events, state => state, null) { RepliesWithState = true };

    /// <summary>Replies without a change.</summary>
    protected static Decision Reply(object answer) => new([], _ => answer, null);

    /// <summary>
    /// Refuses the command: the caller gets a <see cref="GossipException"/>, command-refused.
    /// </summary>
    protected static Decision Refuse(string reason) => new([], _ => "", reason);

    internal sealed override Func<TopicActor> ActorIn(EntityHost host) =>
        () => new EntityRegion<TCommand, TEvent, TState>(this, host);

    internal sealed override void Check() =>
        new EntityRules<TCommand, TEvent, TState>(this).Check();

    /// <summary>What <see cref="Decide"/> returns.</summary>
    public sealed class Decision
    {
        internal Decision(
            ImmutableArray<TEvent> events, Func<TState, object> answer, string? refusal) =>
            (Events, Answer, Refusal) = (events, answer, refusal);

        internal ImmutableArray<TEvent> Events { get; }

        internal Func<TState, object> Answer { get; }

        internal string? Refusal { get; }

        internal bool RepliesWithState { get; init; }

        /// <summary>
        /// Sets the reply, computed from the state that has the new events, and none of a later
        /// command on this node. Without it the reply is that state.
        /// </summary>
        public Decision ThenReply(Func<TState, object> answer) => new(Events, answer, Refusal);
    }
}
