using Akka.Actor;

namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that runs a state machine below the supervisor.</summary>
internal interface IFeatureMachine
{
    MachineId Id { get; }

    string ActorName { get; }

    Props CreateProps(SupervisedMachine machine);
}
