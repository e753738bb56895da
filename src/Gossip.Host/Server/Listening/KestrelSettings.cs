using System.Net;
using Gossip.Actors.Network.Transport;
using Gossip.Host.Configuration;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Gossip.Host.Server;

/// <summary>Limits of Kestrel for each caller; none is left at its default.</summary>
internal static class KestrelSettings
{
    // Several times what a request needs; fixed, because no deployment needs another value.
    private const int HeadersMax = 64;
    private const int LineBytesMax = 8 * 1024;

    // Evicted connections that are not closed yet: one second of the worst flood.
    private const long LeavingMax = 4096;

    // Read ahead of the handler: with every connection in use, 64 MiB.
    private const int BufferBytes = 64 * 1024;

    public static void Apply(this KestrelServerOptions kestrel, ApiSettings settings)
    {
        kestrel.AddServerHeader = false;
        var limits = kestrel.Limits;

        // A second limit, far above that of Connections, which no longer counts evicted connections
        // that are still closing. This one refuses new connections instead of evicting old ones.
        limits.MaxConcurrentConnections = settings.OpenMax + LeavingMax;
        limits.MaxConcurrentUpgradedConnections = 0;
        limits.RequestHeadersTimeout = settings.HeadTimeout;
        limits.KeepAliveTimeout = settings.KeepAliveTimeout;
        limits.MaxRequestHeadersTotalSize = settings.HeadBytesMax;
        limits.MaxRequestHeaderCount = HeadersMax;
        limits.MaxRequestLineSize = LineBytesMax;
        limits.MaxRequestBodySize = settings.BodyBytesMax;
        limits.MaxRequestBufferSize = Math.Max(BufferBytes, settings.HeadBytesMax);
        limits.MaxResponseBufferSize = BufferBytes;
        var rate = new MinDataRate(settings.RateBytesMin, settings.RateGrace);
        limits.MinRequestBodyDataRate = rate;
        limits.MinResponseDataRate = rate;
    }

    /// <summary>Bytes of a request's line and its headers together.</summary>
    public static int HeadBytesMax(ApiSettings settings) => LineBytesMax + settings.HeadBytesMax;

    /// <summary>
    /// Sets up HTTP/1.1 and TLS. No route needs the streams of HTTP/2, which add attacks.
    /// </summary>
    public static void Apply(
        this ListenOptions listen, ApiSettings settings, ApiCertificate? certificate, TlsPolicy tls)
    {
        listen.Protocols = HttpProtocols.Http1;
        if (certificate is not null)
        {
            var isLoopback = listen.IPEndPoint is not { } at || IPAddress.IsLoopback(at.Address);
            var createOptions = certificate.OptionsFor(tls, isLoopback);
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = settings.TlsTimeout,
                OnConnection = _ => ValueTask.FromResult(createOptions()),
            });
            listen.Use(next => connection =>
                connection.Features.Get<ISslStreamFeature>()?.SslStream is { } stream
                && TlsPolicy.Accepts(stream.SslProtocol, stream.NegotiatedCipherSuite)
                    ? next(connection)
                    : Task.CompletedTask);
        }
    }
}
