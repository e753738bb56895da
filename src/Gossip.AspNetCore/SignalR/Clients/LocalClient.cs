using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// A connection to this instance. Sending never waits for the client, which is closed if too much
/// is waiting for it. Thread-safe.
/// </summary>
internal sealed class LocalClient(
    HubConnectionContext connection, TimeSpan connectedAt, long bufferBytes, ILogger logger)
{
    /// <summary>
    /// So many writes wait in the connection itself. There they keep their order with the results
    /// of hub methods, but each costs some hundred bytes.
    /// </summary>
    private const int OpenWritesMax = 32;

    private readonly Lock _gate = new();
    private readonly Queue<(SerializedHubMessage Message, int Bytes)> _waiting = new();
    private long _waitingBytes;
    private int _openWrites;
    private bool _isClosed;

    public string Id { get; } = connection.ConnectionId;

    public string? UserId { get; } = connection.UserIdentifier;

    public IHubProtocol Protocol { get; } = connection.Protocol;

    public TimeSpan ConnectedAt => connectedAt;

    public CancellationToken Aborted => connection.ConnectionAborted;

    /// <summary>Its groups. The lock of its <see cref="LocalHub"/> guards them.</summary>
    public HashSet<string> Groups { get; } = [];

    public void Send(HubPayload message)
    {
        if (message.BytesFor(Protocol) is not { Length: var bytes })
        {
            if (TryClose())
            {
                logger.ProtocolMissing(Id, Protocol.Name);
            }
        }
        else if (!TryEnqueue(message.Serialized, bytes) && TryClose())
        {
            logger.ClientTooSlow(Id, bufferBytes);
        }
    }

    /// <summary>Ends the connection and lets the client reconnect. Returns false if it has ended.
    /// </summary>
    public bool TryClose()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            _isClosed = true;
            _waiting.Clear();
        }

        // Abort would tell the client not to reconnect.
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
        {
            lifetime.RequestClose();
        }
        else
        {
            connection.Abort();
        }

        return true;
    }

    private bool TryEnqueue(SerializedHubMessage message, int bytes)
    {
        using var scope = _gate.EnterScope();
        if (_isClosed || _waitingBytes > bufferBytes)
        {
            return false;
        }

        _waitingBytes += bytes;
        if (_openWrites < OpenWritesMax)
        {
            Write(message, bytes);
        }
        else
        {
            _waiting.Enqueue((message, bytes));
        }

        return true;
    }

    /// <summary>The connection handles a failed write itself, by logging it and ending.</summary>
    private void Write(SerializedHubMessage message, int bytes)
    {
        var write = connection.WriteAsync(message);
        if (write.IsCompletedSuccessfully)
        {
            _waitingBytes -= bytes;
            return;
        }

        _openWrites++;
        _ = ContinueAfterAsync(write.AsTask(), bytes);
    }

    private async Task ContinueAfterAsync(Task write, int bytes)
    {
        await write.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        using var scope = _gate.EnterScope();
        _openWrites--;
        _waitingBytes -= bytes;
        while (_openWrites < OpenWritesMax && _waiting.TryDequeue(out var next))
        {
            Write(next.Message, next.Bytes);
        }

        if (_openWrites == 0)
        {
            _waiting.TrimExcess();
        }
    }
}
