namespace Gossip.EntityFrameworkCore;

/// <summary>
/// A row with a message that waits to be published. Delete the row to discard the message.
/// </summary>
/// <remarks>The classes of rows are open to inheritance for the proxies of EF Core.</remarks>
public class OutboxMessage : ImmutableRow
{
    /// <summary>The number that the database assigns, which orders the messages.</summary>
    public virtual long Id { get; init; }

    /// <summary>The topic, as the application has named it.</summary>
    public virtual required string Topic { get; init; }

    /// <summary>The delay key, or else the message id, which all attempts share.</summary>
    public virtual required string MessageId { get; init; }

    /// <summary>A hash of the partition key, or null if the message has none.</summary>
    public virtual long? KeyHash { get; init; }

    /// <summary>The number of peers that must have the message.</summary>
    public virtual int Peers { get; init; }

    /// <summary>When the message was added or its delay ends, in Unix milliseconds.</summary>
    public virtual long DueAt { get; init; }

    /// <summary>
    /// When a delayed or failed message is attempted, in Unix milliseconds. It is 0 for all others,
    /// so that neither their order nor their publication depends on a clock.
    /// </summary>
    public virtual long NotBefore { get; init; }

    /// <summary>The number of attempts that have failed.</summary>
    public virtual int Failures { get; init; }

    /// <summary>
    /// Why the last attempt has failed. In a row without failures, it says that the message is
    /// published and waits for peers.
    /// </summary>
    public virtual string? LastError { get; init; }

    /// <summary>
    /// All headers, as a JSON object. A row that writes a latest value, has a delay key or cancels
    /// a message has an array of that object and its instructions.
    /// </summary>
    public virtual required string Headers { get; init; }

    /// <summary>The serialized message.</summary>
    public virtual required byte[] Data { get; init; }

    /// <summary>Orders the rows of one <c>SaveChanges</c>. It is not stored.</summary>
    internal long CallNumber { get; init; }

    /// <summary>Whether the caller has given neither an id nor a key. It is not stored.</summary>
    internal bool HasRandomId { get; init; }

    /// <summary>The attempt of an execution strategy that has added the row. It is not stored.
    /// </summary>
    internal StrategyAttempt? AddedIn { get; init; }

    /// <summary>The ids that may be keys which are not generated yet. It is not stored.</summary>
    internal string[] ZeroIds { get; init; } = [];

    internal OutboxMessage Copy() => (OutboxMessage)MemberwiseClone();
}
