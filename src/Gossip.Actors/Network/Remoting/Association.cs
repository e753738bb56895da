using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Akka.Remote.Transport;
using Google.Protobuf;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// One connection as Akka.Remote uses it. Each of Akka's protocol data units is a frame; the body
/// of a <see cref="SessionMessage"/> is the next frame, so Akka never copies it. The sessions that
/// use it end with it: Akka would reconnect and go on, although messages are missing.
/// </summary>
internal sealed class Association : AssociationHandle
{
    /// <summary>A heartbeat of Akka.Remote: a control message with command 3.</summary>
    private static readonly ByteString Heartbeat = ByteString.CopyFrom(0x12, 0x02, 0x08, 0x03);

    /// <summary>Time to send what was written before the end: a goodbye is small.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The reader's thread runs the actors for a body up to this size. Larger ones are worth
    /// another thread, so that the next one can be read meanwhile.
    /// </summary>
    private const int HandOffBytesMax = 4096;

    private readonly PeerConnections _connections;
    private readonly IConnection _connection;
    private readonly AssociationWriter _writer;
    private readonly MessageFilter _filter;
    private readonly EnvelopeTable _envelopes = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _reading = Task.CompletedTask;
    private bool _hasReportedParts;

    /// <summary>The <see cref="HandOff.Now"/> when the reader last waited for a frame.</summary>
    private long _caughtUpAt;

    private readonly Lock _gate = new();
    private ImmutableHashSet<PeerLink> _links = [];
    private string? _end;

    public Association(
        PeerConnections connections, long number, IConnection connection, AkkaAddress remote,
        bool isMember)
        : base(connections.Self, remote)
    {
        (_connections, Number, _connection) = (connections, number, connection);
        IsMember = isMember;
        _filter = new(connections.Self, remote, ReachesActors);
        _writer = new(connection, why => _ = OnWriteFailedAsync(why));
        Window = new(connections.Sizes.CreditBytes, connections.Received);
        Bodies = new(Window);

        // Akka's own source runs continuations on the thread that registers: an actor's.
        ReadHandlerSource = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Number of the connection, which is never used again.</summary>
    public long Number { get; }

    /// <summary>The key that the other side proved.</summary>
    public Did Peer => _connection.Peer;

    /// <summary>See <see cref="Membership"/>.</summary>
    public bool IsMember { get; }

    /// <summary>Whether the peer may use all of Akka.Remote, and not only sessions.</summary>
    private bool ReachesActors => IsMember && _connections.MembersReachActors;

    /// <inheritdoc cref="Greeting.KnownMembers"/>
    public IReadOnlyList<KeyValuePair<Did, long>>? KnownMembers { get; init; }

    /// <inheritdoc cref="Greeting.Place"/>
    public DatabasePlace Place { get; init; } = DatabasePlace.None;

    /// <summary>Whether the peer opened the connection.</summary>
    public required bool IsAccepted { get; init; }

    /// <summary>Rate limits of the peer's identity, over all of its connections.</summary>
    public required SharedRateLimiter Allowance { get; init; }

    /// <summary>The address of the peer's socket.</summary>
    public string SocketAddress => _connection.RemoteAddress;

    /// <summary>
    /// Receive window: bytes that were received and are not stored or refused yet. Peers that keep
    /// to their credit never fill it; reading from the others pauses.
    /// </summary>
    public ReceiveWindow Window { get; }

    public ReceivedBodies Bodies { get; }

    public void Start()
    {
        _reading = ReadAsync();
        _ = ExpireAsync();
    }

    /// <summary>
    /// Restarts the deadline of a waiting write, unless so much is waiting that the peer must have
    /// granted a window that it cannot read.
    /// </summary>
    public void ExtendWriteDeadline()
    {
        if (!_writer.IsOverloaded)
        {
            (_connection as IProgressConnection)?.ExtendWriteDeadline();
        }
    }

    /// <summary>Writes a message. When false is returned, Akka retries by a slow timer.</summary>
    public override bool Write(ByteString payload)
    {
        var message = SessionMessageSerializer.TakeSerialized();
        var pdu = RemotePdu.Read(payload.Memory);
        if (message is null || !pdu.IsSessionMessage)
        {
            return _writer.Write(payload.Memory, pdu.Kind);
        }

        // A session's messages are complete only if one connection carried them from the start.
        if (message.Link is { } link && !link.TryUse(this))
        {
            return true;
        }

        var isWritten = _writer.Write(payload.Memory, message);
        if (message.Name == SessionMessage.End)
        {
            message.Link?.Release();
            CloseIfUnused("its session ended");
        }

        return isWritten;
    }

    /// <summary>Number of sessions that use the connection.</summary>
    public int SessionCount => _links.Count;

    public bool IsOpen => Volatile.Read(ref _end) is null;

    public CancellationToken Closed => _stop.Token;

    /// <summary>
    /// The actor system at the other end, by the number that it drew; 0 until it associates.
    /// </summary>
    public ulong PeerUid { get; set; }

    /// <summary>Whether Akka.Remote takes the peer's messages from another connection.</summary>
    public bool IsPassedOver { get; set; }

#pragma warning disable CS0672 // Akka's base class calls it from the method that replaces it.
    public override void Disassociate() => _ = CloseAsync("the connection was closed");
#pragma warning restore CS0672

    /// <inheritdoc cref="PeerLink.OnRedialed"/>
    public void OnRedialed()
    {
        foreach (var link in _links)
        {
            link.OnRedialed();
        }
    }

    /// <summary>Makes a session end with the connection; false when that is closed.</summary>
    public bool Bind(PeerLink link)
    {
        lock (_gate)
        {
            _links = _end is null ? _links.Add(link) : _links;
            return _end is null;
        }
    }

    /// <summary>
    /// Records the end of a session. The last one closes the connection, unless something else uses
    /// it, such as Akka.Cluster. A silent one closes it in any case: nothing may ever come by it
    /// again, and it would be used to connect anew.
    /// </summary>
    public void Release(PeerLink link)
    {
        lock (_gate)
        {
            _links = _links.Remove(link);
        }

        if (link.IsSilent)
        {
            _ = CloseAsync("the peer is not responding");
        }
        else
        {
            CloseIfUnused("its session ended");
        }
    }

    /// <summary>Closes the connection, after sending what was written before.</summary>
    public async Task CloseAsync(string reason)
    {
        ImmutableHashSet<PeerLink> links;
        lock (_gate)
        {
            if (_end is not null)
            {
                return;
            }

            (_end, links) = (reason, _links);
        }

        foreach (var link in links)
        {
            link.OnConnectionLost(reason);
        }

        await _writer.FinishAsync().WaitAsync(FlushTimeout, _connections.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connection.DisposeAsync().ConfigureAwait(false);
        await _stop.CancelAsync().ConfigureAwait(false);
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Window.Close();
        _connections.Forget(this);
    }

    private async Task ReadAsync()
    {
        var listener = await ReadHandlerSource.Task.WaitAsync(_stop.Token).ConfigureAwait(false);
        (_connection as IProgressConnection)?.PartReceived = bytes => OnPart(bytes, listener);
        var reason = await ReadAsync(listener).ConfigureAwait(false);
        await OnReadEndedAsync(listener, reason).ConfigureAwait(false);
    }

    /// <summary>Reads frames until the connection ends; returns the reason.</summary>
    private async Task<string> ReadAsync(IHandleEventListener listener)
    {
        try
        {
            while (await ReceiveUnitAsync().ConfigureAwait(false) is var (frame, pdu))
            {
                var isAllowed = _filter.Allows(pdu);
                RefuseUnread(pdu);
                var bodyBytes = pdu.IsSessionMessage
                    ? await ReceiveBodyAsync(pdu, isAllowed).ConfigureAwait(false)
                    : (int?)null;
                EndParts(isForSession: pdu.IsSessionMessage && isAllowed);
                var payload = new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame));
                if (!isAllowed)
                {
                    _connections.CountDropped();
                }
                else if (bodyBytes <= HandOffBytesMax && HandOff.HasTimeLeft(_caughtUpAt))
                {
                    // Only while the reader keeps up. Otherwise the topics of this connection would
                    // share one thread, and a slow topic would get its entries one at a time.
                    HandOff.Run<IHandleEvent>(listener.Notify, payload);
                }
                else
                {
                    listener.Notify(payload);
                }
            }

            return "the peer closed the connection";
        }
        catch (Exception e) when (e is TransportException or FormatException)
        {
            if (e is TransportException { IsFrameTooLarge: true })
            {
                _connections.Owner?.Exceed(LimitKind.FrameBytes, $"{Peer.Tail} was disconnected");
            }

            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return "this node closed the connection";
        }
    }

    /// <summary>Reads the next unit of Akka.Remote; null at the end of the connection.</summary>
    private async ValueTask<(ReadOnlyMemory<byte> Frame, RemotePdu Pdu)?> ReceiveUnitAsync()
    {
        var receiving = _connection.ReceiveAsync(_stop.Token);
        var waits = !receiving.IsCompleted;
        if (await receiving.ConfigureAwait(false) is not { } read)
        {
            return null;
        }

        _caughtUpAt = waits ? HandOff.Now : _caughtUpAt;
        var frame = _envelopes.Expand(read);
        var pdu = RemotePdu.Read(frame);

        // Only a session's messages count against the window. With other units, two bytes would
        // put a kilobyte into a mailbox of Akka.Remote, without any limit.
        return pdu.IsSessionMessage || !EnvelopeTable.NamesSlot(read.Span)
            ? (frame, pdu)
            : throw new FormatException("Only the envelope of a session message may use a slot.");
    }

    /// <summary>Reads the body that follows a session's message, and returns its length.</summary>
    private async ValueTask<int> ReceiveBodyAsync(RemotePdu pdu, bool isAllowed)
    {
        var body = await _connection.ReceiveAsync(_stop.Token).ConfigureAwait(false)
            ?? throw new TransportException(
                "The peer closed the connection before it sent the body of a message.");
        if (!isAllowed)
        {
            return body.Length;
        }

        if (pdu.Message.Length != SessionMessageSerializer.PlaceholderBytes)
        {
            throw new FormatException(
                "A session message is too short to contain the number of its body.");
        }

        var cost = Signal.Frame.CostOf(body);
        if (await Window.TakeAsync(cost, _stop.Token).ConfigureAwait(false) is { } others)
        {
            OnSlowed(others ? LimitKind.Received : LimitKind.Credit);
        }

        // The frame was allocated for this message alone.
        var placeholder = MemoryMarshal.AsMemory(pdu.Message);
        BinaryPrimitives.WriteInt64LittleEndian(placeholder.Span, Number);
        BinaryPrimitives.WriteInt64LittleEndian(placeholder.Span[8..], Bodies.Add(body));
        await Allowance.ReadAsync(cost, OnSlowed, _stop.Token).ConfigureAwait(false);
        return body.Length;
    }

    /// <summary>
    /// Tells the sessions that a frame is arriving. Akka.Remote is handed a heartbeat: its failure
    /// detector sees only whole frames, and the peer's heartbeats are waiting behind this one.
    /// </summary>
    private void OnPart(int bytes, IHandleEventListener listener)
    {
        _hasReportedParts = true;
        foreach (var link in _links)
        {
            link.OnPartReceived(bytes);
        }

        // Before the peer has associated, Akka takes anything else for an error.
        if (PeerUid != 0)
        {
            listener.Notify(new InboundPayload(Heartbeat));
        }
    }

    /// <summary>
    /// A session never gets the frames of other actors. It would take them for incomplete, and so
    /// a fast link for a slow one, on which a dead peer is noticed much later.
    /// </summary>
    private void EndParts(bool isForSession)
    {
        if (_hasReportedParts && !isForSession)
        {
            foreach (var link in _links)
            {
                link.OnForeignFrame();
            }
        }

        _hasReportedParts = false;
    }

    private void OnSlowed(LimitKind limit) =>
        _connections.Owner?.Exceed(limit, $"{Peer.Tail} is being throttled");

    /// <exception cref="TransportException">Akka.Remote would drop the message.</exception>
    private void RefuseUnread(RemotePdu pdu)
    {
        if (pdu.Kind == RemotePduKind.Associate)
        {
            _connections.Associated(this, pdu.OriginUid);
        }
        else if (pdu.Kind == RemotePduKind.Envelope && IsPassedOver)
        {
            throw new TransportException("a duplicate connection was closed");
        }
    }

    private void CloseIfUnused(string reason)
    {
        if (_links.IsEmpty && !_filter.IsShared && !_writer.IsShared)
        {
            _ = CloseAsync(reason);
        }
    }

    /// <summary>
    /// Closes the connection unless a session has begun, or a member uses it otherwise.
    /// </summary>
    private async Task ExpireAsync()
    {
        await Task.Delay(_connections.HandshakeTimeout, _connections.Time, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        CloseIfUnused("no session was started");
    }

    private async Task OnReadEndedAsync(IHandleEventListener listener, string reason)
    {
        Bodies.CountTaken();
        await WhenAllTaken().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // For a peer that reaches actors, Akka keeps what it must send again. For others there is
        // nothing to keep, yet it would keep an actor for days, log an error with a stack trace,
        // and refuse the address in the end. After a shutdown it does none of that.
        listener.Notify(new Disassociated(
            ReachesActors ? DisassociateInfo.Unknown : DisassociateInfo.Shutdown));
        _ = CloseAsync(reason);
    }

    /// <summary>Closes the connection once actors have taken what the peer sent before.</summary>
    private async Task OnWriteFailedAsync(string reason)
    {
        await WhenAllTaken().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ = CloseAsync(reason);
    }

    /// <summary>
    /// Waits until actors have taken all messages. The last one, the peer's reason to leave, may
    /// still be on its way through Akka's actors, and must reach its session before the end does.
    /// </summary>
    private Task WhenAllTaken() =>
        Bodies.AllTaken.WaitAsync(FlushTimeout, _connections.Time, _stop.Token);
}
