namespace Gossip.Actors.Features.Groups;

/// <summary>Names the groups whose work no member can continue when this node has stopped.
/// </summary>
internal sealed class UnfinishedGroups(
    NodeContext node, CarriedTopics topics, GroupDirectory directory, GroupTopicReader reader,
    GroupDeadLetters deadLetters) : IEvacuationPart
{
    public void ReportUnfinished(Predicate<TopicId> hasStayingMember)
    {
        List<string> unfinished =
        [
            .. from known in directory.All
               let id = known.Id
               let state = known.View.State
               where state.Exists && topics.FindReport(id.Topic) is { Name.IsInMemory: false }
               where !hasStayingMember(id.Topic)
                   && !hasStayingMember(deadLetters.TopicOf(id).Id)
               let lag = reader.LagOf(id, state)
               let letters = deadLetters.Count(id, state)
               where lag > 0 || letters > 0
               select $"'{id.Name}' of '{topics.NameOf(id.Topic)}' ({lag} entries, {letters} dead "
                   + "letters)",
        ];
        if (unfinished.Count > 0)
        {
            unfinished.Sort(StringComparer.Ordinal);
            node.Logger.GroupsUnfinished(Evacuation.Join(unfinished, "groups"));
        }
    }
}
