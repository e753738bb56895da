using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors.Delayed;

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

    /// <summary>Whether a key may write to a topic, or was rotated into one that may.</summary>
    public bool MayWrite(TopicRef topic, string author) => topic.Name.IsPublic
        || (Did.TrySpell(author, out var key, out _)
            && (topics.WritersOf(topic.Id).Allow(key)
                || facts.Policies.Of(topic.Id)?.RotatedWriters.Contains(key) == true));
}
