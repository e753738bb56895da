using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Gives a process a failure code if its application has ended because of its node, so that the
/// platform starts it again. It never ends the process itself.
/// </summary>
internal static class FailureExit
{
    private const int Failed = 1;

    private static bool _isHooked;
    private static bool _hasFailed;

    public static void AddTo(
        GossipNode node, IHostApplicationLifetime host, IServiceProvider services)
    {
        // A process that starts another node has dealt with the failure of the last one.
        Forget();
        var ownsProcess = !IsTestHost(services);
        host.ApplicationStopping.Register(() =>
        {
            try
            {
                if (ownsProcess && HostSettings.StopsAfterFailedService(services)
                    && HasEndedService(services))
                {
                    Fail();
                }
            }
            catch (ObjectDisposedException)
            {
                // Akka.Hosting stops the application after the host was disposed of without a stop.
            }
        });
        if (node.Seats is { } seats)
        {
            _ = StopAfterAsync(seats.Lost, node, host, ownsProcess);
        }
    }

    /// <summary>Lets the process exit as if no node had failed.</summary>
    public static void Forget()
    {
        if (Interlocked.Exchange(ref _hasFailed, false) && Environment.ExitCode == Failed)
        {
            Environment.ExitCode = 0;
        }
    }

    /// <summary>The exit code of a test runner must depend only on its tests.</summary>
    private static bool IsTestHost(IServiceProvider services) =>
        services.GetService<INodeAdjustment>() is not null
        || services.GetService<IHostLifetime>()?.GetType().Assembly.GetName().Name
            == "Microsoft.AspNetCore.TestHost";

    /// <summary>
    /// A service can learn of a lost seat from the store before the node does. The host throws that
    /// exception from <c>Run</c>, but many programs only log it there.
    /// </summary>
    private static bool HasEndedService(IServiceProvider services) =>
        services.GetServices<IHostedService>().OfType<BackgroundService>().Any(service =>
            service.ExecuteTask?.Exception?.InnerException is GossipException { Code: var code }
            && code.StartsWith("store-", StringComparison.Ordinal));

    /// <summary>
    /// Only a restart helps after the loss of a seat, and a liveness probe that runs no health
    /// checks notices nothing else.
    /// </summary>
    private static async Task StopAfterAsync(
        Task loss, GossipNode node, IHostApplicationLifetime host, bool ownsProcess)
    {
        await loss.ConfigureAwait(false);
        if (ownsProcess)
        {
            Fail();
        }

        host.StopApplication();

        // The node can neither store nor send anything more. While it ran, each package would wait
        // in turn for its last writes, and so delay the restart by the host's whole timeout.
        await node.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void Fail()
    {
        Volatile.Write(ref _hasFailed, true);
        ReplaceSuccess();

        // The result of Main replaces the exit code, and this event comes after that.
        if (!Interlocked.Exchange(ref _isHooked, true))
        {
            AppDomain.CurrentDomain.ProcessExit += (_, _) => ReplaceSuccess();
        }
    }

    private static void ReplaceSuccess()
    {
        if (Volatile.Read(ref _hasFailed) && Environment.ExitCode == 0)
        {
            Environment.ExitCode = Failed;
        }
    }
}
