using Akka.Actor;

namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>Creates the props of an actor that runs a state machine, with its bounded mailbox.
/// </summary>
internal static class MachineProps
{
    public static Props Of<T>(Func<T> create)
        where T : MachineActor => ActorProps.Of(create)
        .WithMailbox(SignalMailbox.Path).WithDispatcher(HandOffExecutor.DispatcherPath);
}
