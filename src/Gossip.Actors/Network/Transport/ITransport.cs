using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors.Transport;

/// <summary>
/// Transport of frames between nodes. Each connection is authenticated both ways before it exists:
/// its peer's DID is the key it proved. Every implementation passes TransportContract.
/// </summary>
public interface ITransport
{
    /// <exception cref="TransportException">The address cannot be listened on, and why.</exception>
    Task<IListener> ListenAsync(string address, CancellationToken stop);

    /// <exception cref="TransportException">No Gossip node answers there, and why.</exception>
    Task<IConnection> DialAsync(string address, CancellationToken stop);

    /// <summary>
    /// Counters of what the transport itself refused, also those at zero. A node's status shows
    /// them.
    /// </summary>
    IEnumerable<KeyValuePair<string, long>> Counters => [];
}

[EditorBrowsable(EditorBrowsableState.Never)]
public interface IListener : IAsyncDisposable
{
    /// <summary>Address where this node can be dialled, with the port really bound.</summary>
    string Address { get; }

    /// <summary>
    /// Returns the next connection that completed its handshake. A slow or failing handshake does
    /// not delay the others.
    /// </summary>
    /// <exception cref="OperationCanceledException">Stopped or disposed.</exception>
    Task<IConnection> AcceptAsync(CancellationToken stop);

    /// <summary>Limits for incoming connections, and how much of each is used.</summary>
    ImmutableArray<LimitStatus> Limits => [];
}

/// <summary>
/// Duplex connection for whole frames, in order, each once, until it breaks. One reader and one
/// writer at a time. Disposing ends it at once, both ways.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IConnection : IAsyncDisposable
{
    /// <summary>The key that the other side proved.</summary>
    Did Peer { get; }

    string RemoteAddress { get; }

    /// <summary>Receives the next frame; null when the peer ended in order.</summary>
    /// <exception cref="TransportException">Broken, silent too long, frame too large.</exception>
    ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop);

    /// <summary>Sends frames in order; completes when they are handed to the network.</summary>
    /// <exception cref="TransportException">Broken, or the write deadline passed.</exception>
    ValueTask SendAsync(IReadOnlyList<OutboundFrame> frames, CancellationToken stop);
}
