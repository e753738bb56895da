namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A page of a topic's messages, newest first. Older and Newer are the places from which to
/// continue, or null at an end. Searched is the number of entries that were read, if the search
/// stopped before the page was full. Newest is the topic's last position.
/// </summary>
internal sealed record MessagePageShape(
    MessageRowShape[] Messages, string? Older, string? Newer, int? Searched, long Newest);

/// <summary>
/// A message as one line. At is POSITION.INDEX. Text is its beginning, or null if it is binary.
/// Bytes is null for an erased entry. Type is its registered name, or else its media type.
/// </summary>
internal sealed record MessageRowShape(
    string At, long Time, string Author, string? Subject, int? Bytes, string? Text, string? Type)
{
    /// <summary>The partition key.</summary>
    public string? Key { get; init; }

    /// <summary>The latest value that the message deletes, or the delayed one that it ends.
    /// </summary>
    public string? DeletedKey { get; init; }
}

/// <summary>
/// A page of a group's dead letters, oldest first. Next is the position after which to continue.
/// </summary>
internal sealed record DeadLetterPageShape(DeadLetterRowShape[] Letters, long? Next);

/// <summary>A <see cref="Actors.GroupDeadLetter"/>, with the beginning of its copy.</summary>
internal sealed record DeadLetterRowShape(
    string Id, string Error, int Attempts, MessageRowShape Copy);

/// <summary>
/// A message with its headers, each as a name and a value. It has Text, or Base64 if it is binary.
/// Shown is the number of bytes that these are limited to.
/// </summary>
internal sealed record MessageDetailShape(
    string Id, long Time, string Author, int Bytes, int Shown, string[][] Headers,
    int HeaderCount, string? Text, string? Base64);
