namespace Gossip.Actors;

/// <summary>
/// What a reader does at a message whose type is not registered, or whose content does not fit
/// its type.
/// </summary>
public enum UnreadableAction
{
    /// <summary>
    /// Logs an error and delivers nothing more until a version of the application can read the
    /// message, or an operator moves the subscription past it. A message that names no type at all
    /// is skipped as with <see cref="Skip"/>, because no later version could read it.
    /// </summary>
    Wait,

    /// <summary>Logs a warning and continues with the next message.</summary>
    Skip,

    /// <summary>Ends the sequence with an <see cref="UnreadableMessageException"/>.</summary>
    Throw,
}
