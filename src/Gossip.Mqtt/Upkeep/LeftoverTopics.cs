using Gossip.Actors;
using Gossip.Mqtt.Delivery;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Leaves the dead-letter topics that release 0.3.0 joined for shared subscriptions.
/// </summary>
internal static class LeftoverTopics
{
    /// <summary>New ones no longer appear, so this mostly matters at the start.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    public static async Task LeaveEmptyAsync(GossipNode node, CancellationToken stop)
    {
        var topics = await node.TopicsAsync(stop).ConfigureAwait(false);
        foreach (var topic in topics.Where(IsEmptyLeftover))
        {
            try
            {
                await node.LeaveTopicAsync(topic.Name.Value, force: false, stop)
                    .ConfigureAwait(false);
            }
            catch (GossipException e) when (e.Code is GossipErrorCodes.RemovalRefused
                or GossipErrorCodes.ForceRequired or GossipErrorCodes.TopicInUse
                or GossipErrorCodes.TopicUnknown)
            {
                // The node has a reason to keep the topic, or another listener has left it.
            }
        }
    }

    private static bool IsEmptyLeftover(TopicStatus topic) => topic.Statistics.Entries == 0
        && topic.Name.Value.Split('/') is ["dead-letters", var group, _]
        && SharedGroup.Parse(group) is not null;
}
