using System.Collections.ObjectModel;

namespace Gossip.Actors;

/// <summary>A message of a topic, as a reader receives it.</summary>
/// <param name="value">The content of the message.</param>
public sealed class Message<T>(T value)
    where T : notnull
{
    /// <summary>The content of the message.</summary>
    public T Value => value;

    /// <summary>Name of the topic.</summary>
    public string Topic { get; init; } = "";

    /// <summary>Identifies the message on every node.</summary>
    public string Id { get; init; } = "";

    /// <summary>The DID of the node that published the message.</summary>
    public string Author { get; init; } = "";

    /// <summary>When the message was published, by its author's clock.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>Where the message is in this node's order of delivery.</summary>
    public MessagePosition Position { get; init; }

    /// <summary>The headers of the message, by name.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } =
        ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Called by <see cref="AcknowledgeAsync"/>. A test can set it.</summary>
    public Func<MessagePosition, CancellationToken, Task>? OnAcknowledge { private get; init; }

    /// <summary>
    /// Acknowledges this message and all earlier ones of a durable subscription, so that they are
    /// not delivered again. It does nothing for a reader without a name.
    /// </summary>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) =>
        OnAcknowledge?.Invoke(Position, cancellationToken) ?? Task.CompletedTask;
}
