using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The role of a feature that runs a state machine below the supervisor.</summary>
internal interface IFeatureMachine
{
    MachineId Id { get; }

    string ActorName { get; }

    Props CreateProps(SupervisedMachine machine);
}
