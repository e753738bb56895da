namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A delayed message that waits. MessageId is its delay key, if it has one. DueAt is in Unix
/// milliseconds.
/// </summary>
internal sealed record DelayedMessageShape(
    string MessageId, long DueAt, string Author, string? Subject, int Bytes);

/// <summary>A page of delayed messages. Next is the id after which to continue, or null.</summary>
internal sealed record DelayedPageShape(DelayedMessageShape[] Messages, string? Next);

/// <summary>Canceled is false if no message with this id was waiting at this node.</summary>
internal sealed record CancellationShape(string MessageId, bool Canceled);
