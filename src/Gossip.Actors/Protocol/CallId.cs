namespace Gossip.Actors.Protocol;

/// <summary>Identifies a call from outside the state machines that waits for an answer.</summary>
internal readonly record struct CallId(long Number)
{
    /// <summary>For what a state machine writes by itself: nobody waits.</summary>
    internal static CallId None => default;
}
