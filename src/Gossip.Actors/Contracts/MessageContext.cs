namespace Gossip.Actors;

/// <summary>A message or a request, as an <see cref="IMessageMiddleware"/> sees it.</summary>
public sealed class MessageContext
{
    /// <summary>The message, with its value, topic, type, headers and attempt.</summary>
    public required Message<object> Message { get; init; }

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
}
