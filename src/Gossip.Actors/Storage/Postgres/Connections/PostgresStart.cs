using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>Lets a starting node wait for a database that cannot serve it yet.</summary>
internal static class PostgresStart
{
    /// <summary>
    /// Enough for a server that is started together with the node. After a longer outage, the
    /// platform restarts the process, and shows that it fails.
    /// </summary>
    public static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A server that answers lets a canceled start release its seat in this time.
    /// </summary>
    private static readonly TimeSpan CancelGrace = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Repeats an opening for a time after its first transient failure. The time is real, because
    /// the server's is. If the start is canceled while the server is silent, the opening goes on,
    /// and its result is closed.
    /// </summary>
    /// <exception cref="StoreException">The failure of the last attempt.</exception>
    public static async Task<T> RetryAsync<T>(
        Func<Task<T>> open, Func<T, ValueTask> close, TimeSpan wait, ILogger logger,
        CancellationToken stop)
    {
        long? firstFailure = null;
        while (true)
        {
            var opening = open();
            try
            {
                return await opening.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                await CloseAsync(opening).IgnoreFailureAsync()
                    .WaitAsync(CancelGrace, RealTime.Clock, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw;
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

        async Task CloseAsync(Task<T> opening) =>
            await close(await opening.ConfigureAwait(false)).ConfigureAwait(false);

        TimeSpan Elapsed() =>
            firstFailure is { } began ? RealTime.Clock.GetElapsedTime(began) : TimeSpan.Zero;
    }
}
