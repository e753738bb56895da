using System.Net;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Connects to whichever address of a host answers first. Attempts go on side by side and begin
/// 250 ms apart, or as soon as one fails, so an address that drops packets takes no other's time.
/// Source: RFC 8305 (Happy Eyeballs version 2), sections 4 and 5.
/// </summary>
/// <typeparam name="T">The connection.</typeparam>
/// <param name="connect">
/// Connects to one address; fails with a <see cref="SocketException"/>, and leaves nothing open.
/// </param>
/// <param name="time">Measures the delay between attempts.</param>
internal sealed class StaggeredConnect<T>(
    Func<IPAddress, CancellationToken, Task<T>> connect, TimeProvider time)
    where T : IDisposable
{
    /// <summary>The RFC's recommended Connection Attempt Delay.</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <exception cref="SocketException">No address can be reached: the last failure.</exception>
    public async Task<T> ConnectAsync(IEnumerable<IPAddress> addresses, CancellationToken stop)
    {
        var waiting = new Queue<IPAddress>(Interleave(addresses));
        var running = new List<Task<T>>();
        var failure = new SocketException((int)SocketError.HostNotFound);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                {
                    running.Add(connect(next, ended.Token));
                }

                var first = await FirstAsync(running, waiting.Count > 0, ended.Token)
                    .ConfigureAwait(false);
                if (first is null)
                {
                    continue;
                }

                running.Remove(first);
                try
                {
                    return await first.ConfigureAwait(false);
                }
                catch (SocketException e)
                {
                    failure = e;
                }
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running.Select(CloseAsync)).ConfigureAwait(false);
        }

        throw failure;
    }

    /// <summary>Waits for an attempt to end; null when it is time for the next address.</summary>
    private async Task<Task<T>?> FirstAsync(
        List<Task<T>> running, bool hasNext, CancellationToken stop)
    {
        using var pause = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var delay = hasNext ? AttemptDelay : Timeout.InfiniteTimeSpan;
        var first = await Task.WhenAny([.. running, Task.Delay(delay, time, pause.Token)])
            .ConfigureAwait(false);
        await pause.CancelAsync().ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        return first as Task<T>;
    }

    /// <summary>Alternates between address families, the resolver's first choice first.</summary>
    private static IEnumerable<IPAddress> Interleave(IEnumerable<IPAddress> addresses) => addresses
        .GroupBy(address => address.AddressFamily)
        .SelectMany(family => family.Index())
        .OrderBy(address => address.Index)
        .Select(address => address.Item);

    /// <summary>Closes the connection of an attempt that came too late, or was given up.</summary>
    private static async Task CloseAsync(Task<T> attempt)
    {
        try
        {
            (await attempt.ConfigureAwait(false)).Dispose();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // Nothing is open.
        }
    }
}
