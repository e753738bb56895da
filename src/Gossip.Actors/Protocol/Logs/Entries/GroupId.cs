namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>Identifies a consumer group: its name is unique in its topic.</summary>
internal readonly record struct GroupId(TopicId Topic, string Name)
{
    /// <summary>Leaves room for the rest of the name of the dead-letter topic.</summary>
    public const int NameLengthMax = 48;

    private const string DeadLetterPrefix = "dead-letters/";

    private const int MqttHashDigits = 32;

    /// <summary>
    /// MQTT's shared subscriptions never give up on a message, so members do not join a dead-letter
    /// topic for their groups in advance.
    /// </summary>
    public bool ExpectsDeadLetters =>
        !Buckets.AreKeylessIn(Name) && !IsMqttName(Name, "mqtt-share-");

    /// <summary>
    /// The name contains the id of the source, so that every node can tell whose access rules
    /// apply to it. See <see cref="SharedTopics"/>. It is in memory if its source is.
    /// </summary>
    public TopicRef DeadLetterTopic(bool isInMemory) => TopicRef.Public(
        new($"{(isInMemory ? TopicName.MemoryPrefix : "")}{DeadLetterPrefix}{Name}/{Topic}"));

    /// <summary>Whether a name consists of a prefix and the hash of a shared subscription.
    /// </summary>
    public static bool IsMqttName(string name, string prefix) =>
        name.Length == prefix.Length + MqttHashDigits
        && name.StartsWith(prefix, StringComparison.Ordinal)
        && name[prefix.Length..].All(char.IsAsciiHexDigitLower);

    public static bool IsName(string name) => name.Length is > 0 and <= NameLengthMax
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>The source of a dead-letter topic; null for any other topic.</summary>
    public static TopicId? SourceOf(TopicName topic) => OfDeadLetters(topic)?.Topic;

    /// <summary>The group whose dead letters a topic holds; null for any other topic.</summary>
    public static GroupId? OfDeadLetters(TopicName topic) =>
        topic.Value.AsSpan(topic.IsInMemory ? TopicName.MemoryPrefix.Length : 0)
            .StartsWith(DeadLetterPrefix)
        && topic.Value.Split('/') is [_, var name, var source]
        && IsName(name) && EntryId.TryParse(source, out var id)
            ? new(new(id.Hash), name)
            : null;
}
