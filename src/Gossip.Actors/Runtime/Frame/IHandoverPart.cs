using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The role of a feature that has work to do when the node hands over its entries.
/// </summary>
internal interface IHandoverPart
{
    /// <summary>Runs after the handlers have ended, while the store still takes calls.</summary>
    Task FinishAsync() => Task.CompletedTask;

    /// <summary>Logs the work that ends with a node whose data does not last.</summary>
    /// <param name="hasStayingMember">Whether a member that keeps running has a topic.</param>
    void ReportUnfinished(Predicate<TopicId> hasStayingMember)
    {
    }
}
