using System.Text.Json;
using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// A row with a message that waits to be published. Delete the row to discard the message.
/// </summary>
/// <remarks>The classes of rows are not sealed, because lazy loading derives from them.</remarks>
public class OutboxMessage
{
    /// <summary>The number that the database assigns, which orders the messages.</summary>
    public long Id { get; init; }

    /// <summary>The topic, as the application has named it.</summary>
    public required string Topic { get; init; }

    /// <summary>The message id, which is the same in every attempt.</summary>
    public required string MessageId { get; init; }

    /// <summary>A hash of the partition key, or null if the message has none.</summary>
    public long? KeyHash { get; init; }

    /// <summary>The number of peers that must have the message.</summary>
    public int Peers { get; init; }

    /// <summary>When the message was added or its delay ends, in Unix milliseconds.</summary>
    public long DueAt { get; init; }

    /// <summary>
    /// When a delayed or failed message is attempted, in Unix milliseconds. It is 0 for all others,
    /// so that neither their order nor their publication depends on a clock.
    /// </summary>
    public long NotBefore { get; init; }

    /// <summary>The number of attempts that have failed.</summary>
    public int Failures { get; init; }

    /// <summary>Why the last attempt has failed.</summary>
    public string? LastError { get; init; }

    /// <summary>All headers, as a JSON object.</summary>
    public required string Headers { get; init; }

    /// <summary>The serialized message.</summary>
    public required byte[] Data { get; init; }

    /// <summary>Orders the rows of one <c>SaveChanges</c>. It is not stored.</summary>
    internal long CallNumber { get; init; }

    /// <exception cref="JsonException">The headers were changed in the table.</exception>
    internal OutgoingMessage ToOutgoing() => OutgoingMessage.Of(new SerializedMessage(
        Data,
        JsonSerializer.Deserialize<Dictionary<string, string>>(Headers)
            ?? throw new JsonException("The headers are null.")));
}
