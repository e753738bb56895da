namespace Gossip.Actors;

/// <summary>
/// A failure that no retry can fix. If the handler of a consumer group throws it, also as the inner
/// exception of another one, the message becomes a dead letter at once.
/// </summary>
/// <param name="message">The reason, which the dead letter keeps.</param>
/// <param name="innerException">The cause, which only the log shows.</param>
public class PermanentFailureException(string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    /// <summary>Of several failures, all must be permanent, because a retry may fix one.</summary>
    internal static PermanentFailureException? FindIn(Exception? failure) => failure switch
    {
        null => null,
        PermanentFailureException permanent => permanent,
        AggregateException several when several.InnerExceptions.Any(e => FindIn(e) is null) => null,
        _ => FindIn(failure.InnerException),
    };
}
