namespace Gossip.Actors;

/// <summary>Runs the remaining middleware, and then the handler or the responder.</summary>
public delegate Task MessageDelegate(MessageContext context);

/// <summary>
/// Wraps the handlers of consumer groups and the responders. Register it with
/// <c>UseMiddleware</c>. It is resolved or created for each message or batch, in its scope.
/// </summary>
public interface IMessageMiddleware
{
    /// <summary>
    /// Processes a message. An exception counts as one of the handler. If this method returns, a
    /// group's message is acknowledged, even if the handler has not run or has failed. A batch
    /// whose handler has failed is split all the same, so that its other messages are handled.
    /// </summary>
    /// <param name="context">The message, and who handles it.</param>
    /// <param name="next">Runs the handler, and throws what that throws.</param>
    Task InvokeAsync(MessageContext context, MessageDelegate next);
}
