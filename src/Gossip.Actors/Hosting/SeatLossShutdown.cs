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
            _ = StopAfterAsync(seats.Lost, node, host);
        }
    }

    private static async Task StopAfterAsync(
        Task loss, GossipNode node, IHostApplicationLifetime host)
    {
        await loss.ConfigureAwait(false);
        Environment.ExitCode = 1;
        host.StopApplication();

        // The node can neither store nor send anything more. While it ran, each package would wait
        // in turn for its last writes, and so delay the restart by the host's whole timeout.
        await node.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
