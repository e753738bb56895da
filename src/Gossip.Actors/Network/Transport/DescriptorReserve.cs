using System.Collections.Immutable;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// The file descriptors that one kind of listener leaves to the rest of the process. Without a free
/// descriptor, the store cannot open a file, and .NET aborts when it starts a thread. Thread-safe.
/// </summary>
/// <remarks>
/// POSIX gives a new socket the lowest free number, and the limit bounds these numbers. The reserve
/// is therefore the highest numbers, and a socket gets one only if all others are in use. No count
/// is kept, so none can be out of date in a burst or miss the application's own files.
/// </remarks>
internal sealed class DescriptorReserve
{
    /// <summary>A reserve stops growing at this limit, since the needs of a node do not.</summary>
    private const int ScaledLimitMax = 6000;

    /// <summary>The pause after a failed accept, which keeps its loop from spinning.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly int _divisor;
    private long _refusals;

    private DescriptorReserve(string name, string callers, int divisor) =>
        (Name, Callers, _divisor) = (name, callers, divisor);

    /// <summary>MQTT clients are refused first, so that they cannot lock peers out.</summary>
    public static DescriptorReserve Mqtt { get; } = new("mqtt", "MQTT clients", divisor: 4);

    public static DescriptorReserve Peers { get; } = new("peers", "peers", divisor: 6);

    /// <summary>
    /// HTTP clients are refused last, because they include the health checks. The rest must suffice
    /// for assemblies that load late: the first use of an entity takes over 40 descriptors.
    /// </summary>
    public static DescriptorReserve Http { get; } = new("http", "HTTP clients", divisor: 10);

    public static ImmutableArray<DescriptorReserve> All { get; } = [Mqtt, Peers, Http];

    public string Name { get; }

    /// <summary>Who connects to these listeners, as words for a message.</summary>
    public string Callers { get; }

    /// <summary>How often an accept in this process has met the reserve or the limit.</summary>
    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>Returns the number of reserved descriptors under a limit.</summary>
    public int SizeUnder(int limit) => Math.Min(limit, ScaledLimitMax) / _divisor;

    /// <summary>Checks whether a connection that arrived now would be refused.</summary>
    public bool IsReached() => FileDescriptors.ReadLimit() is not null
        && (FileDescriptors.FindLowestFree() is not { } next || Contains(next));

    /// <summary>Waits for one connection. Returns null if it was refused or has failed.</summary>
    /// <exception cref="ObjectDisposedException">The listening socket is closed.</exception>
    public async ValueTask<Socket?> TryAcceptAsync(
        Socket listening, TimeProvider time, CancellationToken stop)
    {
        try
        {
            var socket = await listening.AcceptAsync(stop).ConfigureAwait(false);
            if (!Contains(FileDescriptors.NumberOf(socket.SafeHandle)))
            {
                return socket;
            }

            Interlocked.Increment(ref _refusals);
            socket.Dispose();
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset
            or SocketError.ConnectionAborted or SocketError.OperationAborted)
        {
            // The client has gone, or the listener is closing. The next call can follow at once.
        }
        catch (SocketException e)
        {
            if (e.SocketErrorCode == SocketError.TooManyOpenSockets)
            {
                Interlocked.Increment(ref _refusals);
            }

            await Task.Delay(RetryDelay, time, stop).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Reads the limit each time, because an operator can raise it with prlimit.</summary>
    private bool Contains(long descriptor) =>
        FileDescriptors.ReadLimit() is { } limit && descriptor >= limit - SizeUnder(limit);
}
