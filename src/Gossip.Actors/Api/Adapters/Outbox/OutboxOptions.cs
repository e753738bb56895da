using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence.Query;
using Gossip.Actors.Api.Packages;

namespace Gossip.Actors;

/// <summary>Says which events of Akka.Persistence an outbox publishes, and where.</summary>
public sealed record OutboxOptions
{
    /// <summary>
    /// Identifies the outbox in the journal: 1 to 128 letters, digits, '.', '_' or '-'. Under a new
    /// name, all events are published again. Use a new name if you change the tag.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>The tag of the events to publish.</summary>
    public required string Tag { get; init; }

    /// <summary>Name of the topic to publish to.</summary>
    public required string Topic { get; init; }

    /// <summary>Returns the read journal that contains the events.</summary>
    public required Func<ActorSystem, IEventsByTagQuery> ReadJournal { get; init; }

    /// <summary>
    /// The plugin id of the journal that stores the progress of the outbox. It must be the journal
    /// that contains the events. If null, the default journal of the actor system is used.
    /// </summary>
    public string? JournalPluginId { get; init; }

    /// <summary>
    /// Returns the message for an event, or null to leave the event out. By default, the event
    /// itself is published.
    /// </summary>
    public Func<EventEnvelope, object?> MessageOf { get; init; } = envelope => envelope.Event;

    /// <summary>
    /// Returns the partition key of an event, or null for none. By default it is the persistence
    /// id, so that a consumer group handles the events of one actor in order. The key of
    /// <see cref="MessageTypes.PartitionBy{T}"/> takes precedence.
    /// </summary>
    public Func<EventEnvelope, string?> PartitionKeyOf { get; init; } =
        envelope => envelope.PersistenceId;

    /// <summary>
    /// Returns the <see cref="PublishOptions.Subject"/> of an event, or null for none.
    /// </summary>
    public Func<EventEnvelope, string?> SubjectOf { get; init; } = _ => null;

    /// <summary>
    /// Returns further headers for an event, or null. They must be the same each time, or an event
    /// that is published again after a failure is not recognized as a copy.
    /// </summary>
    public Func<EventEnvelope, IReadOnlyDictionary<string, string>?> HeadersOf { get; init; } =
        _ => null;

    /// <summary>
    /// Returns the trace that the consumers of an event continue, or the default value for none.
    /// The journal keeps no trace context, so the event itself must contain it.
    /// </summary>
    public Func<EventEnvelope, ActivityContext> TraceContextOf { get; init; } = _ => default;

    /// <summary>
    /// How long the outbox looks for an event that is committed after the read journal has passed
    /// its offset. The default of 10 minutes outlasts the usual timeouts of a database connection.
    /// Whatever the length, the search reads each event three more times. Zero turns it off.
    /// With a SQLite journal, whose commits cannot be late, it is always off.
    /// </summary>
    public TimeSpan LateCommitWindow { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Who must hold a message before its event counts as published. With peers, no event is lost
    /// together with this node's disk, but the outbox waits while too few of them are reachable.
    /// By default, a node with a store of its own waits up to 2 seconds for one peer, while a peer
    /// that counts as a copy is connected.
    /// </summary>
    public Acks? Acks { get; init; }

    /// <summary>
    /// The clock that measures <see cref="LateCommitWindow"/>. It is not the node's, because the
    /// journal's commits take real time.
    /// </summary>
    internal TimeProvider Time { get; init; } = Clocks.Default;

    /// <summary>The id under which the outbox stores its progress.</summary>
    internal string PersistenceId => $"gossip-outbox-{Name}";
}
