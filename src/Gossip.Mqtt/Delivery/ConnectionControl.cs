using System.Net;
using System.Net.WebSockets;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Delivery;

/// <summary>Lets any thread close a connection. The first reason counts.</summary>
internal sealed class ConnectionControl(
    ListenerContext context, object? client, IArrivals? arrivals = null)
{
    /// <summary>How long a takeover lets a connection handle the packets that have arrived.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A client that has closed sends nothing more, so only the store can delay its end.
    /// </summary>
    private static readonly TimeSpan EndedDrainTimeout = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan DrainPollInterval = TimeSpan.FromMilliseconds(1);

    // It has no timer and is never disposed, so a late Close is harmless.
    private readonly CancellationTokenSource _closing = new();
    private int _reason = -1;
    private long _seenAt = context.Time.GetTimestamp();
    private volatile bool _discardsWill;
    private volatile bool _expectsReconnect;
    private volatile ReaderState _reader;
    private bool _isTakenOver;

    public enum ReaderState
    {
        /// <summary>It handles packets, or has not begun.</summary>
        Busy,

        /// <summary>It has handled all that it was given, and waits for more.</summary>
        Idle,

        /// <summary>It has no room for more input, so the client cannot be heard.</summary>
        Full,
    }

    /// <summary>Names the client in the log: first its address, and then its id.</summary>
    public object? Client { get; set; } = client;

    /// <summary>The client's address and port. It is empty without a socket.</summary>
    public string Address { get; } = (client as EndPoint)?.ToString() ?? "";

    public CancellationToken Closing => _closing.Token;

    /// <summary>Null while open, and Success if the client ended the connection.</summary>
    public Reason? CloseReason =>
        Volatile.Read(ref _reason) is >= 0 and var code ? (Reason)code : null;

    public bool DiscardsWill => _discardsWill;

    /// <summary>Whether the node has closed it so that its client connects again.</summary>
    public bool ExpectsReconnect => _expectsReconnect;

    public bool IsTakenOver => Volatile.Read(ref _isTakenOver);

    public ReaderState Reader
    {
        get => _reader;
        set => _reader = value;
    }

    /// <summary>
    /// Set if the client left while this node was paused. Its remaining input, and its end, then
    /// count as of the beginning of that pause.
    /// </summary>
    public DateTimeOffset? WaitingSince { get; set; }

    /// <summary>Whether the client has closed the connection, perhaps after unread packets.
    /// </summary>
    public bool HasClientLeft => arrivals?.HasEnded == true;

    /// <summary>Whether bytes, or the end of the connection, are on their way to the reader.
    /// </summary>
    public bool HasArrivals => arrivals is { HasUnread: true } or { HasEnded: true };

    public DateTimeOffset? TakenOverAt { get; private set; }

    /// <summary>The time since the client's last packet.</summary>
    public TimeSpan Silence => context.Time.GetElapsedTime(Volatile.Read(ref _seenAt));

    public static bool IsDisconnection(Exception error) =>
        error is OperationCanceledException or IOException or WebSocketException;

    public void NoteActivity() => Volatile.Write(ref _seenAt, context.Time.GetTimestamp());

    public void DiscardWill() => _discardsWill = true;

    /// <summary>Discards the will, unless the client has asked for it.</summary>
    public void NoteDisconnect(MqttDisconnectPacket packet)
    {
        if (packet.ReasonCode == MqttDisconnectReasonCode.NormalDisconnection)
        {
            DiscardWill();
        }
    }

    public void Close(Reason reason)
    {
        Interlocked.CompareExchange(ref _reason, (int)reason, -1);

        // The caller may hold a lock, so the connection must not continue on this thread.
        _ = _closing.CancelAsync();
    }

    /// <summary>
    /// Closes the connection for a later one or for an operator, after the packets that have
    /// arrived.
    /// </summary>
    public void TakeOver(bool isByOperator = false)
    {
        if (!Interlocked.Exchange(ref _isTakenOver, true))
        {
            TakenOverAt = context.Now;
            _ = CloseWhenDrainedAsync(
                isByOperator ? Reason.AdministrativeAction : Reason.SessionTakenOver);
        }
    }

    /// <summary>Closes the connection, and counts and logs that.</summary>
    public void Refuse(Reason reason, string detail, Exception? error = null)
    {
        if (CloseReason is null)
        {
            context.Reports.ReportRefusal(Client, reason, detail, error);
            Close(reason);
        }
    }

    /// <summary>Makes a client whose will was published connect and announce itself again.
    /// </summary>
    public void CloseAfterFalseWill()
    {
        DiscardWill();
        RequestReconnect("Another node has published its will.");
    }

    public void RequestReconnect(string detail)
    {
        _expectsReconnect = true;
        Refuse(Reason.AdministrativeAction, detail);
    }

    /// <summary>Closes the connection with the reason that fits an exception.</summary>
    public void Fail(Exception error)
    {
        switch (error)
        {
            case MqttRefusalException refusal:
                Refuse(refusal.Reason, refusal.Message, refusal.InnerException);
                break;
            case GossipException { Code: var code }:
                Refuse(ReasonOf(code), error.Message);
                break;
            case var _ when IsDisconnection(error):
                Close(Reason.Success);
                break;
            default:
                Refuse(Reason.UnspecifiedError, "The connection failed.", error);
                break;
        }
    }

    private static Reason ReasonOf(string code) => code switch
    {
        GossipErrorCodes.Stopped => Reason.ServerShuttingDown,
        GossipErrorCodes.PayloadTooLarge => Reason.PacketTooLarge,
        GossipErrorCodes.LatestFull => Reason.QuotaExceeded,
        _ => Reason.ServerBusy,
    };

    private async Task CloseWhenDrainedAsync(Reason reason)
    {
        var start = context.Time.GetTimestamp();
        while (CloseReason is null
            && (HasArrivals || Reader != ReaderState.Idle)
            && context.Time.GetElapsedTime(start)
                < (HasClientLeft ? EndedDrainTimeout : DrainTimeout))
        {
            await Task.Delay(DrainPollInterval, context.Time).ConfigureAwait(false);
        }

        Close(reason);
    }
}
