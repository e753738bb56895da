namespace Gossip.Actors.Protocol;

/// <summary>
/// Recognizes the topics that hold messages of another topic: its dead letters and its schedules.
/// Their names contain the id of that source, so that every node can apply its access rules.
/// </summary>
internal static class CompanionTopics
{
    private const string SchedulePrefix = "delayed/";

    /// <summary>The latest-value topic in which the delayed messages of a topic wait.</summary>
    public static TopicRef SchedulesOf(TopicId source) =>
        TopicRef.Public(new($"{SchedulePrefix}{source}"));

    /// <summary>Returns null for a topic that is no companion.</summary>
    public static TopicId? SourceOf(TopicName topic) =>
        GroupId.SourceOf(topic) ?? SourceOfSchedules(topic);

    /// <summary>Returns null for a topic that holds no schedules.</summary>
    public static TopicId? SourceOfSchedules(TopicName topic) =>
        topic.Value.AsSpan().StartsWith(SchedulePrefix)
        && EntryId.TryParse(topic.Value[SchedulePrefix.Length..], out var id)
            ? new(id.Hash)
            : null;
}
