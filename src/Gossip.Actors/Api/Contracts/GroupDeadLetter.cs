namespace Gossip.Actors;

/// <summary>A message on which a consumer group has given up.</summary>
/// <param name="Id">
/// The <see cref="Message{T}.Id"/> of that message, with which you retry or discard it.
/// </param>
/// <param name="Error">The error of the last attempt, up to 1,000 characters.</param>
/// <param name="Attempts">The number of attempts.</param>
/// <param name="Copy">
/// The copy in the dead-letter topic. It has the content and the headers of the message, but its
/// own id, author and time. Its content is empty if the message was too large to copy.
/// </param>
public sealed record GroupDeadLetter(
    string Id, string Error, int Attempts, Message<ReadOnlyMemory<byte>> Copy)
{
    /// <summary>The name of the message's type. Null if it has none, or was too large to copy.
    /// </summary>
    public string? TypeName => Copy.TypeName;

    /// <summary>The message's partition key. Null if it has none, or was too large to copy.
    /// </summary>
    public string? PartitionKey => Copy.PartitionKey;
}
