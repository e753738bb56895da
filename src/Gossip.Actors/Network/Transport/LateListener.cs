using System.Collections.Immutable;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// A listener whose address cannot be listened on yet, because another process has the port. It
/// tries again until it can.
/// </summary>
internal sealed class LateListener(
    ITransport transport, string address, string fault, TimeProvider time) : IListener
{
    /// <summary>Time between attempts: each costs a system call; peers wait as long.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<IListener> _listener =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Address => address;

    /// <summary>The reason why it does not listen; null once it does.</summary>
    public string? Fault => _listener.Task.IsCompletedSuccessfully ? null : fault;

    public ImmutableArray<LimitStatus> Limits =>
        _listener.Task.IsCompletedSuccessfully ? _listener.Task.Result.Limits : [];

    public async Task<IConnection> AcceptAsync(CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, stop);
        while (!_listener.Task.IsCompleted)
        {
            await Task.Delay(RetryInterval, time, either.Token).ConfigureAwait(false);
            try
            {
                var found = await transport.ListenAsync(address, either.Token)
                    .ConfigureAwait(false);
                if (!_listener.TrySetResult(found))
                {
                    await found.DisposeAsync().ConfigureAwait(false);
                }
            }
            catch (TransportException)
            {
                // As before: the fault says why.
            }
        }

        var listener = await _listener.Task.ConfigureAwait(false);
        return await listener.AcceptAsync(stop).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        if (!_listener.TrySetCanceled())
        {
            var listener = await _listener.Task.ConfigureAwait(false);
            await listener.DisposeAsync().ConfigureAwait(false);
        }
    }
}
