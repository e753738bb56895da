namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Recognizes the topics that hold messages of another topic: its dead letters, its schedules and
/// its requests. Their names contain the id of that source, so that every node can apply its access
/// rules.
/// </summary>
internal static class CompanionTopics
{
    public const string SchedulePrefix = "delayed/";
    private const string RequestPrefix = TopicName.MemoryPrefix + "requests/";

    /// <summary>The latest-value topic in which the delayed messages of a topic wait.</summary>
    public static TopicRef SchedulesOf(TopicId source) =>
        TopicRef.Public(new($"{SchedulePrefix}{source}"));

    /// <summary>The memory topic with the requests and replies of a topic.</summary>
    public static TopicRef RequestsOf(TopicId source) =>
        TopicRef.Public(new($"{RequestPrefix}{source}"));

    /// <summary>Returns null for a topic that is no companion.</summary>
    public static TopicId? SourceOf(TopicName topic) =>
        GroupId.SourceOf(topic) ?? SourceOfSchedules(topic) ?? SourceOfRequests(topic);

    /// <summary>Returns null for a topic that holds no schedules.</summary>
    public static TopicId? SourceOfSchedules(TopicName topic) => IdAfter(SchedulePrefix, topic);

    /// <summary>Returns null for a topic that holds no requests.</summary>
    public static TopicId? SourceOfRequests(TopicName topic) => IdAfter(RequestPrefix, topic);

    /// <summary>Returns what people call a companion, as in "requests of orders".</summary>
    public static string Describe(TopicName companion, string source) =>
        GroupId.OfDeadLetters(companion) is { } group ? $"{group.Name}: dead letters of {source}"
        : SourceOfSchedules(companion) is not null ? $"delayed messages of {source}"
        : $"requests of {source}";

    private static TopicId? IdAfter(string prefix, TopicName topic) =>
        topic.Value.AsSpan().StartsWith(prefix)
        && EntryId.TryParse(topic.Value[prefix.Length..], out var id)
            ? new(id.Hash)
            : null;
}
