using System.Globalization;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Recognizes an occurrence of a recurring message, which is identified by its id alone. It has no
/// header of its own, because that would change its content for the nodes of release 0.6.0.
/// </summary>
internal static class OccurrenceId
{
    /// <summary>Message ids contain a time in this format, so it must never change.</summary>
    public const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    private const int TimeLength = 20;

    /// <summary>
    /// Returns the message id if it consists of the partition key, <c>@</c> and a time, and
    /// otherwise null. A dead letter and its retry have that id too, but are other messages.
    /// </summary>
    public static string? Of(Payload message) =>
        message.HeaderOf(Payload.MessageIdHeader) is { Length: > TimeLength + 1 } id
        && id[^(TimeLength + 1)] == '@'
        && id.AsSpan()[..^(TimeLength + 1)].SequenceEqual(message.HeaderOf(Buckets.KeyHeader))
        && DateTime.TryParseExact(
            id.AsSpan()[^TimeLength..], TimeFormat, CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal, out _)
        && !message.Headers.Any(h => h.Key.StartsWith("dead-letter-", StringComparison.Ordinal))
            ? id
            : null;
}
