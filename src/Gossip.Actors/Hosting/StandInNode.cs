using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// What the services of an inspected host get if they ask for the node: an empty one without a
/// store, peers or consumers. See <see cref="HostInspection"/>.
/// </summary>
internal static class StandInNode
{
    /// <summary>A host that takes longer to start is probably waiting for the caller.</summary>
    private static readonly TimeSpan StartWait = TimeSpan.FromSeconds(10);

    /// <summary>The application's own settings are not read, because a build may lack them.
    /// </summary>
    public static OptionsSource Source => OptionsSource.Of(
        new GossipOptions
        {
            IsStandIn = true,
            AllowInMemory = true,
            Listen = null,
            Cluster = false,
            Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
        },
        new());

    public static GossipDependencies PartsFor(GossipDependencies own) =>
        new() { Messages = own.Messages };

    /// <summary>
    /// Delays the refusal of a publish until the tool has finished, because it would otherwise end
    /// the application first. It cannot succeed: its caller might delete the only other copy.
    /// </summary>
    public static async Task DelayRefusalAsync(
        IHostApplicationLifetime host, CancellationToken stop)
    {
        await Task.Delay(StartWait, Clocks.Default, stop).ConfigureAwait(false);
        if (host.ApplicationStarted.IsCancellationRequested)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, Clocks.Default, host.ApplicationStopping)
                .WaitAsync(stop).ConfigureAwait(false);
        }
    }
}
