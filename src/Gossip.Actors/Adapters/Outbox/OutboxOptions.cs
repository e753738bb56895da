using Akka.Actor;
using Akka.Persistence.Query;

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
    /// Who must hold a message before its event counts as published. With peers, no event is lost
    /// together with this node's disk, but the outbox waits while too few of them are reachable.
    /// </summary>
    public Acks Acks { get; init; } = Acks.Local;
}
