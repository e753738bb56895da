namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Writes the frames of one connection, many at a time. Heartbeats, and messages to others than
/// sessions, overtake the bulk of entries: a slow network must not look like a dead node. Messages
/// to one recipient keep their order.
/// </summary>
internal sealed class AssociationWriter(IConnection connection, Action<string> onFailed)
{
    /// <summary>
    /// Bytes written at once: enough to amortise a system call, little enough to stay fair.
    /// </summary>
    private const int BatchBytes = 256 * 1024;

    /// <summary>
    /// Limit for waiting bytes. Sessions keep to the windows that peers grant; this bounds other
    /// messages to a peer that reads nothing. Akka keeps the rest.
    /// </summary>
    private const long WaitingBytesMax = 64 * 1024 * 1024;

    /// <summary>Two queues: frames that overtake, then the others.</summary>
    private readonly Queue<(ReadOnlyMemory<byte> Pdu, OutboundFrame? Body)>[] _waiting =
        [new(), new()];

    private readonly Lock _gate = new();
    private readonly EnvelopeTable _envelopes = new();
    private readonly TaskCompletionSource _finished =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _waitingBytes;
    private bool _isWriting;
    private bool _isFinishing;

    /// <summary>Whether four times the default window of a session is waiting.</summary>
    public bool IsOverloaded => Volatile.Read(ref _waitingBytes) > WaitingBytesMax / 4;

    /// <summary>Whether other actors than sessions use the connection.</summary>
    public bool IsShared { get; private set; }

    /// <summary>
    /// Writes one of Akka's own data units, or a message to another actor than a session.
    /// </summary>
    public bool Write(ReadOnlyMemory<byte> pdu, RemotePduKind kind)
    {
        IsShared |= kind is RemotePduKind.Envelope or RemotePduKind.Acknowledgement;
        var overtakes = kind is not (RemotePduKind.Associate or RemotePduKind.Disassociate);
        return Write(overtakes ? 0 : 1, pdu, null, shortens: false);
    }

    /// <summary>Writes a message to a session, and its body.</summary>
    public bool Write(ReadOnlyMemory<byte> pdu, SessionMessage message) =>
        Write(1, pdu, message.Body, message.HasShortEnvelope);

    /// <summary>Refuses further frames; completes when waiting ones are sent or failed.</summary>
    public Task FinishAsync()
    {
        lock (_gate)
        {
            _isFinishing = true;
            if (!_isWriting)
            {
                _finished.TrySetResult();
            }
        }

        return _finished.Task;
    }

    private bool Write(int queue, ReadOnlyMemory<byte> pdu, OutboundFrame? body, bool shortens)
    {
        lock (_gate)
        {
            if (_isFinishing || _waitingBytes > WaitingBytesMax)
            {
                return false;
            }

            // Only now is it certain that the peer's table gets this envelope, and in this order.
            pdu = shortens ? _envelopes.Shorten(pdu) : pdu;
            _waiting[queue].Enqueue((pdu, body));
            _waitingBytes += pdu.Length + (body?.Length ?? 0);
            if (_isWriting)
            {
                return true;
            }

            _isWriting = true;
        }

        // On the caller's thread until the network is busy: what comes meanwhile is the next batch.
        _ = WriteAllAsync();
        return true;
    }

    private async Task WriteAllAsync()
    {
        try
        {
            while (Take() is { Count: > 0 } frames)
            {
                await connection.SendAsync(frames, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (TransportException e)
        {
            _finished.TrySetResult();
            onFailed(e.Message);
        }
    }

    /// <summary>Takes the next frames; a body directly follows its message.</summary>
    private List<OutboundFrame> Take()
    {
        var frames = new List<OutboundFrame>();
        lock (_gate)
        {
            var bytes = 0;
            foreach (var queue in _waiting)
            {
                while (bytes < BatchBytes && queue.TryDequeue(out var next))
                {
                    frames.Add(next.Pdu);
                    bytes += next.Pdu.Length;
                    if (next.Body is { } body)
                    {
                        frames.Add(body);
                        bytes += body.Length;
                    }
                }
            }

            _waitingBytes -= bytes;
            if (frames.Count == 0)
            {
                _isWriting = false;
                if (_isFinishing)
                {
                    _finished.TrySetResult();
                }
            }
        }

        return frames;
    }
}
