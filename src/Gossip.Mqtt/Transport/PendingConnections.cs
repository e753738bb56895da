using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Wire;
using Microsoft.AspNetCore.Connections;

namespace Gossip.Mqtt.Transport;

/// <summary>
/// Limits the connections that have not authenticated. If there are too many, the oldest is closed,
/// so that a flood of silent connections cannot keep a real client out. Thread-safe.
/// </summary>
internal sealed class PendingConnections(
    MqttOptions options, TimeProvider time, ListenerReports reports)
{
    /// <summary>Each can buffer a CONNECT, so together they hold at most 320 MiB.</summary>
    private const int CountMax = 4096;

    private readonly int _countMax = Math.Clamp(options.MaxConnections, 64, CountMax);
    private readonly Lock _gate = new();
    private readonly LinkedList<Ticket> _tickets = new();

    /// <summary>Runs before TLS and HTTP, so that their handshakes are limited too.</summary>
    public async Task GuardAsync(
        ConnectionContext connection, bool hasTls, ConnectionDelegate next)
    {
        var ticket = new Ticket(this, connection) { LacksTls = hasTls };
        connection.Features.Set(ticket);
        Add(ticket);
        using var timer = time.CreateTimer(
            _ => Dismiss(
                ticket, Reason.ConnectTimeout,
                "It was not authenticated within mqtt.connect-timeout."),
            null, options.ConnectTimeout, Timeout.InfiniteTimeSpan);
        try
        {
            var tlsError = hasTls ? HandshakeErrors.Capture() : null;
            await next(connection).ConfigureAwait(false);
            if (!ticket.IsServed && connection.Features.Get<IArrivals>() is { HasBegun: true })
            {
                ReportFailedHandshake(ticket, tlsError?.Value);
            }
        }
        finally
        {
            ticket.Leave();
        }

        // Kestrel would wait forever to send the last bytes to a client that does not read.
        await connection.Transport.Output.CompleteAsync().ConfigureAwait(false);
        await Task.Delay(TimeSpan.FromSeconds(1), time, connection.ConnectionClosed).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        connection.Abort();
    }

    /// <summary>Kestrel ends such a connection itself.</summary>
    private void ReportFailedHandshake(Ticket ticket, Exception? tlsError)
    {
        if (Remove(ticket))
        {
            var detail = ticket.LacksTls
                ? HandshakeErrors.Describe(tlsError)
                : "It has not asked for a WebSocket with the subprotocol mqtt.";
            reports.ReportRefusal(ticket.Connection.RemoteEndPoint, Reason.ProtocolError, detail);
        }
    }

    private void Add(Ticket ticket)
    {
        Ticket? oldest;
        lock (_gate)
        {
            _tickets.AddLast(ticket.Node);
            oldest = _tickets.Count > _countMax ? _tickets.First!.Value : null;
            oldest?.Leave();
        }

        if (oldest is not null)
        {
            Close(oldest, Reason.ConnectionRateExceeded, "Too many clients are connecting.");
        }
    }

    private bool Remove(Ticket ticket)
    {
        using var scope = _gate.EnterScope();
        var list = ticket.Node.List;
        list?.Remove(ticket.Node);
        return list is not null;
    }

    private void Dismiss(Ticket ticket, Reason reason, string detail)
    {
        if (Remove(ticket))
        {
            Close(ticket, reason, detail);
        }
    }

    private void Close(Ticket ticket, Reason reason, string detail)
    {
        reports.ReportRefusal(ticket.Connection.RemoteEndPoint, reason, detail);
        ticket.Close();
    }

    internal sealed class Ticket(PendingConnections owner, ConnectionContext connection)
    {
        private readonly CancellationTokenSource _dismissed = new();

        public LinkedListNode<Ticket> Node => field ??= new(this);

        public ConnectionContext Connection => connection;

        public CancellationToken Dismissed => _dismissed.Token;

        /// <summary>Whether the address has TLS, and its handshake has not finished.</summary>
        public bool LacksTls { get; set; }

        /// <summary>Whether TLS and WebSocket are established, so that MQTT can begin.</summary>
        public bool IsServed { get; set; }

        public void Leave() => owner.Remove(this);

        /// <summary>A connection that is being served ends itself, with the notice of TLS.
        /// </summary>
        public void Close()
        {
            _ = _dismissed.CancelAsync();
            if (!IsServed)
            {
                connection.Abort();
            }
        }
    }
}
