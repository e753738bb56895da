using Akka.Actor;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>How the node's supervisors treat a child that fails.</summary>
internal static class RestartStrategy
{
    /// <summary>Restarts the child, which logs its own failure and waits by itself.</summary>
    public static OneForOneStrategy Always => new(
        maxNrOfRetries: -1,
        withinTimeMilliseconds: Timeout.Infinite,
        localOnlyDecider: _ => Directive.Restart,
        loggingEnabled: false);
}
