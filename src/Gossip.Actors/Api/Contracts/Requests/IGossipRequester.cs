namespace Gossip.Actors;

/// <summary>Sends requests and waits for their replies. Thread-safe.</summary>
public interface IGossipRequester
{
    /// <summary>
    /// Sends a request to one of the responders of a topic, and returns its reply. A request is
    /// started at most once, and never after its timeout. Nothing is written to disk.
    /// </summary>
    /// <typeparam name="TRequest">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <typeparam name="TReply">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <param name="topic">
    /// The name of the topic. It decides who may ask and answer, but its readers see neither the
    /// request nor the reply. A public topic is joined on first use.
    /// </param>
    /// <param name="request">The request.</param>
    /// <param name="options">The timeout, the subject and the headers.</param>
    /// <param name="cancellationToken">Ends the wait. The responder may still run.</param>
    /// <exception cref="ArgumentException">The name or an option is not valid.</exception>
    /// <exception cref="ResponderException">The responder has thrown an exception.</exception>
    /// <exception cref="GossipException">
    /// After no-responder, responder-busy and site-unknown, the request was not started. After
    /// request-timeout, responder-stopped, stopped and topic-unknown, it may have been. Other codes
    /// are message-…, payload-…, policy-missing, topic-… and write-refused.
    /// </exception>
    Task<TReply> RequestAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : notnull
        where TReply : notnull;
}
