namespace Gossip.Actors;

/// <summary>
/// A message as a node stores it. To publish it later, save the data and the headers, and pass them
/// to <see cref="OutgoingMessage.Of(SerializedMessage)"/>.
/// </summary>
/// <param name="Data">The body.</param>
/// <param name="Headers">
/// All headers, including the content type, the message id, the partition key, the subject and the
/// trace context. Their order has no meaning.
/// </param>
public sealed record SerializedMessage(
    ReadOnlyMemory<byte> Data, IReadOnlyDictionary<string, string> Headers)
{
    /// <summary>The message id, or null if the message has none.</summary>
    public string? MessageId => Headers.GetValueOrDefault(Payload.MessageIdHeader);

    /// <summary>The partition key, whether the message or its type has set it; or null.</summary>
    public string? PartitionKey => Headers.GetValueOrDefault(Buckets.KeyHeader);
}
