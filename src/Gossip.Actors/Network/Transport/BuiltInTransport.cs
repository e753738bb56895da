namespace Gossip.Actors.Network.Transport;

/// <summary>Creates the transport that the setting <c>transport</c> names.</summary>
internal static class BuiltInTransport
{
    public static ITransport Create(
        GossipOptions options, P256Signer keys, GossipTimeoutOptions times, TimeProvider time) =>
        options.Transport != TransportKind.Quic
            ? new TcpTransport(keys, times, options.Sizes, time)
            {
                UsesWebSocket = options.Transport == TransportKind.WebSocket,
                Tls = new(options.TlsVersion),
            }
            : QuicSupport.IsAvailable
                ? new QuicTransport(keys, times, options.Sizes, time)
                : throw new TransportException(QuicSupport.Missing);
}
