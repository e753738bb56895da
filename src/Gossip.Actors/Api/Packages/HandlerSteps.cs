namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Middleware that runs directly around the handler, wherever it was registered. It checks its
/// setup when it is created, so any exception from that stops the host's start.
/// </summary>
internal interface IInnermostMiddleware : IMessageMiddleware;

/// <summary>Middleware that runs between each two of the application's own.</summary>
internal interface ISeparatingMiddleware : IMessageMiddleware;

/// <summary>A service that runs around all middleware of each handler and responder.</summary>
internal interface IHandlerReview
{
    /// <param name="scope">The services of the message.</param>
    /// <param name="run">Returns false if middleware has caught the handler's failure.</param>
    Task RunAsync(IServiceProvider scope, Func<Task<bool>> run);
}
