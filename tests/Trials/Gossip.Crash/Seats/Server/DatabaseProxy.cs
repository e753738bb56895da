using System.Net;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// The one address of a managed database. A new connection leads to the present primary, and stays
/// with that server.
/// </summary>
internal sealed class DatabaseProxy : IDisposable
{
    private readonly TcpRelay _relay;
    private volatile Generation _generation = new();

    public DatabaseProxy(Func<EndPoint> findPrimary) =>
        _relay = new(() => new(findPrimary(), _generation.PassAsync));

    public IPEndPoint Address => _relay.Address;

    /// <summary>
    /// Silences the open connections, and the new ones until <see cref="Admit"/>. Neither end
    /// hears anything more, not even a close, until the result is disposed of.
    /// </summary>
    public IDisposable Silence()
    {
        var silenced = _generation;
        silenced.Silence();
        return silenced;
    }

    /// <summary>Lets new connections work again. The silent ones stay silent.</summary>
    public void Admit() => _generation = new();

    public void Dispose() => _relay.Dispose();

    /// <summary>The connections that were opened between two silences.</summary>
    private sealed class Generation : IDisposable
    {
        private readonly TaskCompletionSource<bool> _closing =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private volatile bool _isSilent;

        public void Silence() => _isSilent = true;

        public Task<bool> PassAsync(ReadOnlyMemory<byte> _, CancellationToken end) =>
            _isSilent ? _closing.Task.WaitAsync(end) : Task.FromResult(true);

        public void Dispose() => _closing.TrySetResult(false);
    }
}
