using System.Runtime.CompilerServices;
using Gossip.AspNetCore.SignalR.Clients;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// Keeps a hub method's result, or its abort of the connection, behind the messages for its caller.
/// Only the method waits for that client. If every send waited for all of its recipients, the
/// slowest one would set the pace of the others.
/// </summary>
internal sealed class CallerFilter(BackplaneService service) : IHubFilter
{
    private static readonly AsyncLocal<StrongBox<LocalClient?>> Running = new();

    /// <summary>The client whose hub method is running here, if there is one.</summary>
    public static LocalClient? Caller => Running.Value?.Value;

    public async ValueTask<object?> InvokeMethodAsync(
        HubInvocationContext invocationContext,
        Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var client = invocationContext.Context.Features.Get<LocalClient>();
        var running = Running.Value = new(client);
        try
        {
            return await next(invocationContext).ConfigureAwait(false);
        }
        finally
        {
            // A timer or a task that the method has started must not keep waiting for this client.
            running.Value = null;
            if (client is not null && service.Current?.Context is { } context)
            {
                await client.CatchUpAsync(context.CallerTime, context.Time).ConfigureAwait(false);
            }
        }
    }
}
