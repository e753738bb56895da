using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using MQTTnet.Formatter;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A client of version 5 over TLS, which sends the certificates that it is given.
/// </summary>
internal sealed class TlsDevice(X509Certificate2 server, params X509Certificate2[] chain)
    : IDisposable
{
    private readonly MqttPacketFormatterAdapter _codec =
        new(MqttProtocolVersion.V500, new(256, 4096));

    private readonly List<IDisposable> _owned = [];
    private Stream _stream = Stream.Null;

    /// <summary>By default, it names the listener, as Paho's clients do.</summary>
    public string? Origin { get; init; }

    /// <summary>Returns the reason code of CONNACK.</summary>
    public async Task<int> ConnectAsync(Uri address, string? user = null, string? password = null)
    {
        var tls = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            RemoteCertificateValidationCallback = (_, shown, _, _) => server.Equals(shown),
            ClientCertificateContext = chain is [var own, .. var issuers]
                ? SslStreamCertificateContext.Create(own, [.. issuers], offline: true)
                : null,
        };
        _stream = Own(address.Scheme == "wss"
            ? await OpenWebSocketAsync(address, tls)
            : await OpenTlsAsync(address, tls));
        var answer = await AskAsync(AccessRig.Connect("", user, password));
        return (int)Assert.IsType<MqttConnAckPacket>(answer).ReasonCode;
    }

    public async Task<bool> MayPublishAsync(string name) => (int)Assert.IsType<MqttPubAckPacket>(
        await AskAsync(RawClient.Publish(name, ""))).ReasonCode < 0x80;

    /// <summary>Reads a packet of less than 128 bytes.</summary>
    public async Task<MqttPacket> ReadAsync()
    {
        using var patience = new CancellationTokenSource(Brokers.Patience, TimeProvider.System);
        var header = new byte[2];
        await _stream.ReadExactlyAsync(header, patience.Token);
        var body = new byte[header[1]];
        await _stream.ReadExactlyAsync(body, patience.Token);
        return _codec.Decode(new(header[0], body, body.Length + 2));
    }

    public void Dispose() => _owned.ForEach(owned => owned.Dispose());

    private async Task<MqttPacket> AskAsync(MqttPacket packet)
    {
        await _stream.WriteAsync(_codec.Encode(packet).ToArray());
        return await ReadAsync();
    }

    private async Task<Stream> OpenTlsAsync(Uri address, SslClientAuthenticationOptions tls)
    {
        var socket = Own(new TcpClient(AddressFamily.InterNetwork));
        await socket.ConnectAsync(address.Host, address.Port);
        var stream = new SslStream(socket.GetStream());
        await stream.AuthenticateAsClientAsync(tls);
        return stream;
    }

    private async Task<Stream> OpenWebSocketAsync(Uri address, SslClientAuthenticationOptions tls)
    {
        var socket = Own(new ClientWebSocket());
        var host = $"broker.example:{address.Port}";
        socket.Options.AddSubProtocol("mqtt");
        socket.Options.SetRequestHeader("Host", host);
        socket.Options.SetRequestHeader("Origin", Origin ?? $"https://{host}");
        var http = Own(
            new HttpMessageInvoker(new SocketsHttpHandler { SslOptions = tls, UseProxy = false }));
        await socket.ConnectAsync(address, http, default);
        return WebSocketStream.Create(socket, WebSocketMessageType.Binary);
    }

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Add(owned);
        return owned;
    }
}
