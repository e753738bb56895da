namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that has work to do when a stopping node evacuates its entries.
/// </summary>
internal interface IEvacuationPart
{
    /// <summary>Runs after the handlers have ended, while the store still takes calls.</summary>
    Task FinishAsync() => Task.CompletedTask;

    /// <summary>Logs the work that ends with a node whose data does not last.</summary>
    /// <param name="hasStayingMember">Whether a member that keeps running has a topic.</param>
    void ReportUnfinished(Predicate<TopicId> hasStayingMember)
    {
    }
}
