using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Stops an application whose node has lost its seat. Only a restart helps, and a liveness probe
/// that runs no health checks notices nothing else.
/// </summary>
internal static class SeatLossShutdown
{
    public static void AddTo(GossipNode node, IServiceProvider services)
    {
        if (node.Seats is { } seats && services.GetService<IHostApplicationLifetime>() is { } host)
        {
            _ = StopAfterAsync(seats.Lost, host);
        }
    }

    private static async Task StopAfterAsync(Task loss, IHostApplicationLifetime host)
    {
        await loss.ConfigureAwait(false);
        Environment.ExitCode = 1;
        host.StopApplication();
    }
}
