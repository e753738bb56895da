namespace Gossip.Actors.Features.Delayed;

/// <summary>
/// Applies a topic's right to write to its schedules, whose own topic has no policy.
/// </summary>
internal sealed class SchedulePermissions(CarriedTopics topics, NodeFacts facts)
{
    /// <summary>
    /// Says why a message cannot be delayed; null if it can. A checkpoint counts because of who has
    /// signed it, so a writer must not be able to make the owner publish one.
    /// </summary>
    public static string? RefusalOf(TopicRef topic, Payload message) =>
        topic.Name.IsPublic || message.HeaderOf(Payload.CheckpointHeader) is null
            ? null
            : "A delayed message for an owned topic cannot have the header "
                + $"'{Payload.CheckpointHeader}', which entities use. Give it another name.";

    /// <exception cref="GossipException">policy-missing, write-refused.</exception>
    public void ThrowUnlessWriter(TopicRef topic, Did self)
    {
        if (topic.Name.IsPublic || topics.WritersOf(topic.Id).Allow(self))
        {
            return;
        }

        throw facts.Policies.Of(topic.Id)?.Owner is null
            ? new GossipException(
                "policy-missing",
                $"This node has not received the policy of topic '{topic.Name}' yet. Try again "
                + "when it is connected to the owner or another invited node.")
            : new GossipException(
                "write-refused",
                $"The policy of topic '{topic.Name}' does not let this node write, so it cannot "
                + "schedule or cancel messages. Ask the owner for an invitation.");
    }

    /// <summary>
    /// Whether the author of a schedule may write to a topic, was rotated into a key that may, or
    /// made the schedule before its node was replaced.
    /// </summary>
    public bool MaySchedule(TopicRef topic, Schedule schedule) => topic.Name.IsPublic
        || (Did.TrySpell(schedule.Author, out var key, out _)
            && (topics.WritersOf(topic.Id).Allow(key)
                || facts.Policies.Of(topic.Id)?.RotatedWriters.Contains(key) == true
                || WasReplacedAfter(topic, key, schedule.Version / 1000)));

    /// <summary>
    /// A take-over replaces the owner, and a revocation in a site's topics replaces one of its
    /// nodes. Any other revocation is meant to silence its subject.
    /// </summary>
    private bool WasReplacedAfter(TopicRef topic, Did key, long time) =>
        (facts.Policies.Of(topic.Id)?.FormerWriters ?? []).Any(former => former.Did == key
            && time <= former.RevokedAt + ClockJudge.Tolerance
            && (former.WasOwner || FleetTopics.SiteOf(topic.Name.Value) is not null
                || ValuesLabel.Of(topic.Name) is not null));
}
