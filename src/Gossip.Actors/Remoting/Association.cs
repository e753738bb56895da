using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Akka.Remote.Transport;
using Google.Protobuf;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Remoting;

/// <summary>
/// One connection as Akka.Remote uses it. Each of Akka's protocol data units is a frame; the body
/// of a <see cref="SessionMessage"/> is the next frame, so Akka never copies it. The sessions that
/// use it end with it: Akka would reconnect and go on, although messages are missing.
/// </summary>
internal sealed partial class Association : AssociationHandle
{
    /// <summary>A heartbeat of Akka.Remote: a control message with command 3.</summary>
    private static readonly ByteString Heartbeat = ByteString.CopyFrom(0x12, 0x02, 0x08, 0x03);

    private readonly PeerConnections _connections;
    private readonly IConnection _connection;
    private readonly AssociationWriter _writer;
    private readonly MessageFilter _filter;
    private readonly CancellationTokenSource _stop = new();
    private Task _reading = Task.CompletedTask;
    private bool _hasReportedParts;

    public Association(
        PeerConnections connections, long number, IConnection connection, AkkaAddress remote,
        bool isMember)
        : base(connections.Self, remote)
    {
        (_connections, Number, _connection) = (connections, number, connection);
        (IsMember, _filter) = (isMember, new(connections.Self, remote, isMember));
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

        var isWritten = _writer.Write(payload.Memory, message.Body);
        if (message.Name == SessionMessage.End)
        {
            message.Link?.Release();
            CloseIfUnused("its session ended");
        }

        return isWritten;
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
            while (await _connection.ReceiveAsync(_stop.Token).ConfigureAwait(false) is { } frame)
            {
                var pdu = RemotePdu.Read(frame);
                var isAllowed = _filter.Allows(pdu);
                RefuseUnread(pdu);
                if (pdu.IsSessionMessage)
                {
                    await ReceiveBodyAsync(pdu, isAllowed).ConfigureAwait(false);
                }

                EndParts(isForSession: pdu.IsSessionMessage && isAllowed);
                if (isAllowed)
                {
                    listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame)));
                }
                else
                {
                    _connections.CountDropped();
                }
            }

            return "the peer closed the connection";
        }
        catch (Exception e) when (e is TransportException or FormatException)
        {
            if (e is TransportException { IsFrameTooLarge: true })
            {
                _connections.Exceeded(LimitKind.FrameBytes, $"{Peer.Tail} went");
            }

            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return "this side ended";
        }
    }

    private async ValueTask ReceiveBodyAsync(RemotePdu pdu, bool isAllowed)
    {
        var body = await _connection.ReceiveAsync(_stop.Token).ConfigureAwait(false)
            ?? throw new TransportException("The peer ended before the body of a message.");
        if (!isAllowed)
        {
            return;
        }

        if (pdu.Message.Length != SessionMessageSerializer.PlaceholderBytes)
        {
            throw new FormatException("A message of a session has no room for its body's number.");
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
        _connections.Exceeded(limit, $"{Peer.Tail} is read slower");
}
