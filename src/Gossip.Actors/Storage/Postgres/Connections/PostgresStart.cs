using Gossip.Actors.Threading;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage;

/// <summary>Lets a starting node wait for a database that cannot serve it yet.</summary>
internal static class PostgresStart
{
    /// <summary>
    /// Enough for a server that is started together with the node. After a longer outage, the
    /// platform restarts the process, and shows that it fails.
    /// </summary>
    public static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Repeats an opening for a time after its first transient failure. The time is real, because
    /// the server's is.
    /// </summary>
    /// <exception cref="StoreException">The failure of the last attempt.</exception>
    public static async Task<T> RetryAsync<T>(
        Func<Task<T>> open, TimeSpan wait, ILogger logger, CancellationToken stop)
    {
        long? firstFailure = null;
        while (true)
        {
            try
            {
                return await open().ConfigureAwait(false);
            }
            catch (StoreException e) when (e.IsTransient && Elapsed() < wait)
            {
                if (firstFailure is null)
                {
                    firstFailure = RealTime.Clock.GetTimestamp();
                    logger.WaitingForDatabase(wait.TotalSeconds, e.Message);
                }
            }

            await Task.Delay(Pause, RealTime.Clock, stop).ConfigureAwait(false);
        }

        TimeSpan Elapsed() =>
            firstFailure is { } began ? RealTime.Clock.GetElapsedTime(began) : TimeSpan.Zero;
    }
}
