namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Gives ids to the messages that a running handler publishes. From its creation, it applies to the
/// calling asynchronous method and to all that this calls. Thread-safe.
/// </summary>
internal abstract class HandlerMessageIds : IDisposable
{
    private static readonly AsyncLocal<HandlerMessageIds?> Running = new();

    private volatile bool _hasEnded;

    protected HandlerMessageIds() => Running.Value = this;

    /// <summary>Null outside a handler, and in a task that has outlived its handler.</summary>
    public static HandlerMessageIds? Current =>
        Running.Value is { _hasEnded: false } running ? running : null;

    public void Dispose() => _hasEnded = true;

    /// <summary>Replaces the placeholders of a call with ids.</summary>
    /// <exception cref="GossipException">store-….</exception>
    public abstract Task IdentifyAsync(
        TopicName topic, OutgoingPayload[] messages, MessageIdIndex index, CancellationToken stop);

    public abstract void NoteStored(TopicId topic, OutgoingPayload[] messages);

    /// <summary>
    /// Keeps the ids of a failed publish for its repetition within this attempt, which would
    /// otherwise count as a second, equal output.
    /// </summary>
    public abstract void KeepForRetry(TopicName topic, OutgoingPayload[] messages);
}
