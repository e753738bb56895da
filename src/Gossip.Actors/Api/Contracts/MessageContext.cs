namespace Gossip.Actors;

/// <summary>
/// A message, a batch or a request, as an <see cref="IMessageMiddleware"/> sees it.
/// </summary>
public sealed class MessageContext
{
    /// <summary>The message, with its value, topic, type, headers and attempt.</summary>
    /// <exception cref="InvalidOperationException">
    /// This is a batch of several messages. The worker then passes them on one at a time.
    /// </exception>
    public Message<object> Message
    {
        get => Messages is [var only] ? only : throw RefuseBatch();
        init => Messages = [value];
    }

    /// <summary>The messages of a batch, or else the one message.</summary>
    public IReadOnlyList<Message<object>> Messages { get; init; } = [];

    /// <summary>The class of the handler or the responder.</summary>
    public required Type HandlerType { get; init; }

    /// <summary>The services of the message's scope.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>The name of the consumer group, or null for a request.</summary>
    public string? Group { get; init; }

    /// <summary>The token that the handler gets. Middleware can replace it.</summary>
    public CancellationToken CancellationToken { get; set; }

    /// <summary>
    /// The reply to a request, once the responder has returned. Middleware can replace it, and must
    /// set it if it returns without the responder's reply.
    /// </summary>
    public object? Reply { get; set; }

    /// <summary>What the last run of the inner middleware or of the handler has thrown.</summary>
    internal Exception? Failure { get; set; }

    /// <summary>Is kept because middleware may catch it, and continue with a default.</summary>
    internal OneMessageException? Refusal { get; private set; }

    /// <summary>The indexes of the messages that the handler gets; null for all.</summary>
    internal IReadOnlyList<int>? Selected { get; set; }

    /// <summary>
    /// Middleware that needs the message only to report a failure is no reason to give up batches.
    /// It will get the message at fault alone.
    /// </summary>
    private InvalidOperationException RefuseBatch() => Failure is null
        ? Refusal ??= new()
        : new InvalidOperationException(OneMessageException.Text, Failure);
}
