using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Runtime.Versioning;

namespace Gossip.Actors.Network.Transport.Quic;

/// <summary>
/// The options of both ends of a QUIC connection. Neither resumes TLS sessions, so no data travels
/// in 0-RTT packets, which an attacker could replay.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class QuicSettings
{
    public static readonly SslApplicationProtocol Protocol = new("gossip/1");

    /// <summary>What a peer may send before it is read. MsQuic raises it on a fast link.</summary>
    private const int StreamWindowBytes = 256 * 1024;

    /// <summary>The limit of that window: about 300 Mbit/s at a round trip of 100 ms.</summary>
    private const int ConnectionWindowBytes = 4 * 1024 * 1024;

    public static QuicServerConnectionOptions Server(
        SslStreamCertificateContext own, GossipTimeoutOptions times)
    {
        var options = WithCommonSettings(new QuicServerConnectionOptions(), times);
        options.MaxInboundBidirectionalStreams = 1;
        options.ServerAuthenticationOptions = Certificates.Server(own);
        options.ServerAuthenticationOptions.ApplicationProtocols = [Protocol];
        return options;
    }

    public static QuicClientConnectionOptions Client(
        IPEndPoint remote, SslStreamCertificateContext own, GossipTimeoutOptions times)
    {
        var options = WithCommonSettings(new QuicClientConnectionOptions(), times);
        options.RemoteEndPoint = remote;
        options.ClientAuthenticationOptions = Certificates.Client(own);
        options.ClientAuthenticationOptions.ApplicationProtocols = [Protocol];
        return options;
    }

    private static T WithCommonSettings<T>(T options, GossipTimeoutOptions times)
        where T : QuicConnectionOptions
    {
        (options.DefaultCloseErrorCode, options.DefaultStreamErrorCode) = (0, 0);
        options.MaxInboundUnidirectionalStreams = 0;
        options.HandshakeTimeout = times.HandshakeTimeout;

        // FramedConnection ends a silent connection, in the same way for all transports.
        options.IdleTimeout = Timeout.InfiniteTimeSpan;
        options.InitialReceiveWindowSizes = new()
        {
            Connection = ConnectionWindowBytes,
            LocallyInitiatedBidirectionalStream = StreamWindowBytes,
            RemotelyInitiatedBidirectionalStream = StreamWindowBytes,
        };
        return options;
    }
}
