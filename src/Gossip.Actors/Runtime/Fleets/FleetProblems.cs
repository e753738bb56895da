namespace Gossip.Actors.Runtime;

/// <summary>
/// Finds the sites of a hub that are offline for too long, and the topics that the hub has not sent
/// to this node.
/// </summary>
internal sealed class FleetProblems(NodeContext node, HubTopics hub, SiteRoster roster)
{
    private bool IsEnrolled => node.Options.Preset != GossipPreset.Site || hub.Sites.Any();

    public IEnumerable<NodeProblem> FindProblems() =>
        (IsEnrolled ? FindAwaitedTopics().Concat(FindOverdueSites()) : FindMissingEnrolment())
        .Select(problem => problem with { Area = ProblemArea.Topic });

    /// <summary>Until then, all consumers wait for the same reason.</summary>
    private IEnumerable<NodeProblem> FindMissingEnrolment()
    {
        if (node.Now.Elapsed >= node.Options.Times.CatchUpTimeout)
        {
            yield return new(
                NodeProblemCodes.SiteNotAdded,
                "This site has not received its topic, so it cannot publish.",
                hub.EnrolmentAdvice);
        }
    }

    private IEnumerable<NodeProblem> FindAwaitedTopics() =>
        from topic in hub.OverdueTopics
        select new NodeProblem(
            NodeProblemCodes.TopicAwaited,
            $"This node has not received the topic '{topic}', for which a consumer or a call has "
            + "been waiting for longer than times.catch-up-timeout.",
            hub.MissingTopicAdvice)
        {
            Topic = topic,
        };

    private IEnumerable<NodeProblem> FindOverdueSites() =>
        from site in node.Options.Fleet.OfflineWarning > TimeSpan.Zero ? roster.List() : []
        where site.State == SiteState.Overdue
        select new NodeProblem(
            NodeProblemCodes.SiteOverdue,
            $"Site '{site.Name}' has been offline for longer than fleet.offline-warning.",
            "Check its machine and its network, or remove it with: gossip fleet remove")
        {
            Topic = site.Topic,
            Subject = site.Name,
        };
}
