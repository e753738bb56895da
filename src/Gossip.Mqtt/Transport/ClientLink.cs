using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Mqtt.Transport;

/// <summary>The bytes of a client, whether they travel over TCP, TLS or a WebSocket.</summary>
internal sealed record ClientLink(PipeReader Input, PipeWriter Output)
{
    public EndPoint? LocalEndPoint { get; init; }

    public EndPoint? RemoteEndPoint { get; init; }

    public X509Certificate2? Certificate { get; init; }

    /// <summary>Null unless the address requires a certificate.</summary>
    public PresentedCertificates? Presented { get; init; }

    /// <summary>The address that the client has used. It is null without a socket.</summary>
    public ListenAddress? Address { get; init; }

    /// <summary>The web page that opened the WebSocket.</summary>
    public string? Origin { get; init; }

    /// <summary>Null for a connection without a socket.</summary>
    public IArrivals? Arrivals { get; init; }

    public PendingConnections.Ticket? Ticket { get; init; }

    /// <summary>Is canceled if the connection is closed for not authenticating in time.</summary>
    public CancellationToken Dismissed => Ticket?.Dismissed ?? default;

    /// <summary>Ends the limits that apply to a connection until it is authenticated.</summary>
    public void Admit() => Ticket?.Leave();
}
