namespace Gossip.Actors;

/// <summary>Answers the requests that <see cref="IGossipRequester"/> sends to this instance.
/// </summary>
/// <typeparam name="TRequest">
/// A registered type or a base type of several, which selects the requests of those types; or
/// <see cref="string"/> or bytes, which select every request.
/// </typeparam>
/// <typeparam name="TReply">A registered type, <see cref="string"/> or bytes.</typeparam>
public interface IGossipResponder<TRequest, TReply>
    where TRequest : notnull
    where TReply : notnull
{
    /// <summary>
    /// Returns the reply to a request. An exception goes to the caller, and the request is not
    /// retried. Throw a <see cref="ResponderException"/> to give the caller a code of your own.
    /// </summary>
    /// <param name="request">The request, with its author, subject and headers.</param>
    /// <param name="cancellationToken">
    /// Is canceled when the request times out, or some time after the responder began to stop.
    /// </param>
    Task<TReply> RespondAsync(Message<TRequest> request, CancellationToken cancellationToken);
}
