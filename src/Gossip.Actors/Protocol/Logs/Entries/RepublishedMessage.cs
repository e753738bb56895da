namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// The message of a dead letter that is published again, because retention has deleted the
/// original. It is meant for one consumer group only: all other readers have had the original.
/// </summary>
internal static class RepublishedMessage
{
    /// <summary>Holds the id that the message had when it was first published.</summary>
    public const string FirstIdHeader = "dead-letter-first-id";

    private const string GroupHeader = "dead-letter-retry-group";

    /// <summary>
    /// Ties the other headers to the topic and the data. A handler may pass its headers on to a
    /// message of its own, and they must not hide that one.
    /// </summary>
    private const string CheckHeader = "dead-letter-retry-check";

    public static Payload Of(Payload original, string firstId, GroupId group) => original with
    {
        Headers =
        [
            .. original.Headers,
            new(FirstIdHeader, firstId),
            new(GroupHeader, group.Name),
            new(CheckHeader, CheckOf(original, group.Topic)),
        ],
    };

    public static bool IsRepublishedIn(this Payload message, TopicId topic) =>
        message.HeaderOf(CheckHeader) is { } check && check == CheckOf(message, topic);

    public static bool IsFor(this Payload message, GroupId group) =>
        (GroupOf(message, group.Topic) ?? group.Name) == group.Name;

    /// <summary>Returns null for a message that is meant for all readers.</summary>
    public static string? GroupOf(Payload message, TopicId topic) =>
        message.IsRepublishedIn(topic) ? message.HeaderOf(GroupHeader) ?? "" : null;

    /// <summary>Returns a message as it was first published.</summary>
    public static Payload OriginalOf(Payload message, TopicId topic) =>
        message.IsRepublishedIn(topic)
            ? message with
            {
                Headers = message.Headers.RemoveAll(
                    header => header.Key is FirstIdHeader or GroupHeader or CheckHeader),
            }
            : message;

    /// <summary>Returns null for a message that was not published again.</summary>
    public static string? FirstIdOf(Payload message, TopicId topic) =>
        message.IsRepublishedIn(topic) && message.HeaderOf(FirstIdHeader) is { } id
            ? MessageReference.Parse(id)?.ToString()
            : null;

    private static string CheckOf(Payload message, TopicId topic)
    {
        var hash = Hash.Of("gossip/republished/1", [.. topic.Hash.ToArray(), .. message.Data.Span]);
        return $"{hash.Prefix:x32}";
    }
}
