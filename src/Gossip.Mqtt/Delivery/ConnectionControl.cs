using System.Net.WebSockets;
using Gossip.Actors;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Delivery;

/// <summary>Lets any thread close a connection. The first reason counts.</summary>
internal sealed class ConnectionControl(ListenerContext context, object? client)
{
    // It has no timer and is never disposed, so a late Close is harmless.
    private readonly CancellationTokenSource _closing = new();
    private int _reason = -1;
    private long _seenAt = context.Time.GetTimestamp();
    private volatile bool _discardsWill;

    /// <summary>Names the client in the log: first its address, and then its id.</summary>
    public object? Client { get; set; } = client;

    public CancellationToken Closing => _closing.Token;

    /// <summary>Null while open, and Success if the client ended the connection.</summary>
    public Reason? CloseReason =>
        Volatile.Read(ref _reason) is >= 0 and var code ? (Reason)code : null;

    public bool DiscardsWill => _discardsWill;

    /// <summary>The time since the client's last packet.</summary>
    public TimeSpan Silence => context.Time.GetElapsedTime(Volatile.Read(ref _seenAt));

    public static bool IsDisconnection(Exception error) =>
        error is OperationCanceledException or IOException or WebSocketException;

    public void NoteActivity() => Volatile.Write(ref _seenAt, context.Time.GetTimestamp());

    public void DiscardWill() => _discardsWill = true;

    public void Close(Reason reason)
    {
        Interlocked.CompareExchange(ref _reason, (int)reason, -1);

        // The caller may hold a lock, so the connection must not continue on this thread.
        _ = _closing.CancelAsync();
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
        Refuse(Reason.AdministrativeAction, "Another node has published its will.");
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
}
