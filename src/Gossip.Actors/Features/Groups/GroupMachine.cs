using Akka.Actor;

namespace Gossip.Actors.Features.Groups;

/// <summary>Makes the <see cref="ConsumerGroupsActor"/> a child of the node's supervisor.</summary>
internal sealed class GroupMachine(Func<SupervisedMachine, ConsumerGroupsActor> create)
    : IFeatureMachine
{
    public MachineId Id { get; } = new MachineId.Groups();

    public string ActorName => "groups";

    public Props CreateProps(SupervisedMachine machine) => MachineProps.Of(() => create(machine));
}
