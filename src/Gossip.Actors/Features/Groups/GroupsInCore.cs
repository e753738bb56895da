using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The roles through which consumer groups take part in the work of the core.</summary>
internal sealed class GroupsInCore(
    NodeContext node, EffectRunner effects, CarriedTopics topics, GroupParts groups, ISigner signer)
    : IFeatureMachine, IHandoverPart
{
    public MachineId Id { get; } = new MachineId.Groups();

    public string ActorName => "groups";

    public static void AddTo(NodeFrame frame, GroupParts groups, ISigner signer)
    {
        var roles = new GroupsInCore(frame.Node, frame.Effects, frame.Topics, groups, signer);
        frame.Roles.Add<IFeatureMachine>(roles);
        frame.Roles.Add<IHandoverPart>(roles);
    }

    public Props CreateProps(SupervisedMachine machine) => MachineProps.Of<ConsumerGroupsActor>(
        () => new(machine, node, effects, signer, topics, groups));

    /// <summary>Names the groups whose work no member can continue.</summary>
    public void ReportUnfinished(Predicate<TopicId> hasStayingMember)
    {
        List<string> unfinished =
        [
            .. from known in groups.Directory.All
               let id = known.Id
               let state = known.View.State
               where state.Exists && topics.FindReport(id.Topic) is { Name.IsInMemory: false }
               where !hasStayingMember(id.Topic)
                   && !hasStayingMember(groups.DeadLetters.TopicOf(id).Id)
               let lag = groups.LagOf(id, state)
               let letters = groups.DeadLetters.Count(id, state)
               where lag > 0 || letters > 0
               select $"'{id.Name}' of '{topics.NameOf(id.Topic)}' ({lag} entries, {letters} dead "
                   + "letters)",
        ];
        if (unfinished.Count > 0)
        {
            unfinished.Sort(StringComparer.Ordinal);
            node.Logger.GroupsUnfinished(ShutdownHandover.Join(unfinished, "groups"));
        }
    }
}
