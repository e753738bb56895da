using System.Net.Security;
using System.Net.Sockets;
using Gossip.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Transport;

/// <summary>A Kestrel of the listener's own, which provides TCP, TLS and WebSocket.</summary>
internal sealed class KestrelEndpoints(
    MqttOptions options, TimeProvider time, PendingConnections pending,
    Func<ListenAddress, bool> requiresCertificate, Func<ClientLink, Task> serve) : IEndpoints
{
    /// <summary>Connections that are left after this time are aborted.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly List<(string Scheme, ListenOptions Socket)> _bound = [];
    private readonly SocketAcceptor.Factory _acceptors = new(time);
    private WebApplication? _server;

    public async Task<string[]> StartAsync(CancellationToken stop)
    {
        var builder =
            WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton<IHostLifetime>(new NoLifetime());
        builder.Services.AddSingleton<ILoggerFactory>(new HandshakeErrors());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        builder.Services.RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory>(_acceptors);
        _server = builder.Build();
        _server.UseWebSockets(new() { KeepAliveInterval = TimeSpan.Zero });
        _server.Run(new WebSocketEndpoint(ServeAsync, time).HandleAsync);
        try
        {
            await _server.StartAsync(stop).ConfigureAwait(false);
            return [.. _bound.Select(bound => $"{bound.Scheme}://{bound.Socket.IPEndPoint}")];
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            var locations = options.Listen.Select(text => text.Split('?')[0]);
            throw new GossipException(
                GossipErrorCodes.AddressUnusable,
                $"The MQTT listener cannot listen at {string.Join(", ", locations)}: "
                + $"{e.GetBaseException().Message}. Choose another address or port.",
                e);
        }
    }

    public void StopAccepting() => _acceptors.ClosePorts();

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            using var timeout = new CancellationTokenSource(StopTimeout, time);
            await _server.StopAsync(timeout.Token).ConfigureAwait(false);
            await _server.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        foreach (var address in options.Listen.Select(text => ListenAddress.TryParse(text)!))
        {
            kestrel.Listen(address.EndPoint, socket => Configure(socket, address));
        }
    }

    private void Configure(ListenOptions socket, ListenAddress address)
    {
        _bound.Add((address.Scheme, socket));
        socket.Protocols = address.IsWebSocket ? HttpProtocols.Http1 : HttpProtocols.None;
        socket.Use(next => connection =>
        {
            connection.Features.Set(address);
            return pending.GuardAsync(connection, address.HasTls, next);
        });
        if (address.HasTls)
        {
            var needsCertificate = requiresCertificate(address);
            var suites = ExtraCipherSuites.CreatePolicy(address.Query.ExtraCiphers);
            socket.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = client =>
                    new(CreateTls(client.Connection, needsCertificate, suites)),
                HandshakeTimeout = options.ConnectTimeout,
            });
            socket.Use(next => connection => RunOverTlsAsync(connection, next));
        }

        if (!address.IsWebSocket)
        {
            socket.Run(client => ServeAsync(new(client.Transport.Input, client.Transport.Output)
            {
                LocalEndPoint = client.LocalEndPoint,
                RemoteEndPoint = client.RemoteEndPoint,
                Certificate = client.Features.Get<ITlsConnectionFeature>()?.ClientCertificate,
                Presented = client.Features.Get<PresentedCertificates>(),
                Address = address,
                Arrivals = client.Features.Get<IArrivals>(),
                Ticket = client.Features.Get<PendingConnections.Ticket>(),
            }));
        }
    }

    private Task ServeAsync(ClientLink link)
    {
        link.Ticket?.IsServed = true;
        return serve(link);
    }

    /// <summary>
    /// Kestrel does not announce the end of TLS. Clients such as Mosquitto's take that for a fatal
    /// error, and do not reconnect.
    /// </summary>
    private async Task RunOverTlsAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.GetRequiredFeature<PendingConnections.Ticket>().LacksTls = false;
        var tls = connection.Features.GetRequiredFeature<ISslStreamFeature>().SslStream;
        await next(connection).ConfigureAwait(false);
        await ShutDownAsync(tls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>It fails if the client has gone, or has stopped reading.</summary>
    private async Task ShutDownAsync(SslStream tls) =>
        await tls.ShutdownAsync().WaitAsync(StopTimeout, time).ConfigureAwait(false);

    private SslServerAuthenticationOptions CreateTls(
        ConnectionContext connection, bool needsCertificate, CipherSuitesPolicy? suites)
    {
        var tls = options.Tls!();
        if (!needsCertificate && suites is null)
        {
            return tls;
        }

        tls = Copy(tls);
        tls.CipherSuitesPolicy = suites ?? tls.CipherSuitesPolicy;
        if (needsCertificate)
        {
            var presented = new PresentedCertificates();
            connection.Features.Set(presented);
            presented.AddRequest(tls);
        }

        return tls;
    }

    /// <summary>An application can return the same instance for all addresses.</summary>
    private static SslServerAuthenticationOptions Copy(SslServerAuthenticationOptions tls) => new()
    {
        ServerCertificate = tls.ServerCertificate,
        ServerCertificateContext = tls.ServerCertificateContext,
        ServerCertificateSelectionCallback = tls.ServerCertificateSelectionCallback,
        ApplicationProtocols = tls.ApplicationProtocols,
        EnabledSslProtocols = tls.EnabledSslProtocols,
        CipherSuitesPolicy = tls.CipherSuitesPolicy,
        ClientCertificateRequired = tls.ClientCertificateRequired,
        RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback,
        CertificateRevocationCheckMode = tls.CertificateRevocationCheckMode,
        CertificateChainPolicy = tls.CertificateChainPolicy,
        AllowRenegotiation = tls.AllowRenegotiation,
        AllowTlsResume = tls.AllowTlsResume,
    };

    /// <summary>Leaves the signals of the process to the application.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
