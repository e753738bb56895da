using System.Threading.Channels;

namespace Gossip.Actors.Network.Transport;

/// <summary>Connections of one listener that completed their handshake.</summary>
internal sealed class AcceptQueue(int waitingMax) : IAsyncDisposable
{
    private readonly Channel<IConnection> _ready =
        Channel.CreateBounded<IConnection>(waitingMax);

    /// <summary>Adds a connection; false when too many wait, or the listener is closed.</summary>
    public bool TryAdd(IConnection connection) => _ready.Writer.TryWrite(connection);

    /// <inheritdoc cref="IListener.AcceptAsync"/>
    public async Task<IConnection> TakeAsync(CancellationToken stop)
    {
        try
        {
            return await _ready.Reader.ReadAsync(stop).ConfigureAwait(false);
        }
        catch (ChannelClosedException e)
        {
            throw new OperationCanceledException("The listener is closed.", e);
        }
    }

    /// <summary>Closes the connections that nobody accepted.</summary>
    public async ValueTask DisposeAsync()
    {
        _ready.Writer.TryComplete();
        while (_ready.Reader.TryRead(out var unclaimed))
        {
            await unclaimed.DisposeAsync().ConfigureAwait(false);
        }
    }
}
