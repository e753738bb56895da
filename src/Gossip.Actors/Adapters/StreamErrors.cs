namespace Gossip.Actors.Adapters;

/// <summary>Gives the stages the same exception however fast a call has failed.</summary>
internal static class StreamErrors
{
    /// <summary>Akka's SelectAsync wraps the error of a task that has already failed.</summary>
    public static Exception Unwrap(Exception error) =>
        error is AggregateException { InnerExceptions: [GossipException inner] } ? inner : error;
}
