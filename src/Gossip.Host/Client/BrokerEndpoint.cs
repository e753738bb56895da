using System.Security.Cryptography.X509Certificates;
using MQTTnet;
using MQTTnet.Formatter;

namespace Gossip.Host.Client;

/// <summary>Another MQTT broker, and the credentials for it.</summary>
internal sealed record BrokerEndpoint(Uri Address)
{
    /// <summary>The broker sends all at once, and may drop what the socket has no room for.
    /// </summary>
    private const int BufferBytes = 4 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public string? User { get; init; }

    public byte[]? Password { get; init; }

    /// <summary>Null to trust the system's authorities.</summary>
    public X509Certificate2Collection? Authorities { get; init; }

    public X509Certificate2? Certificate { get; init; }

    /// <summary>Returns null unless the text is mqtt:// or mqtts:// with a host and a port.
    /// </summary>
    public static Uri? ParseAddress(string text)
    {
        var full = text.Contains("://", StringComparison.Ordinal) ? text : $"mqtt://{text}";
        return Uri.TryCreate(full, UriKind.Absolute, out var address)
            && address is { Scheme: "mqtt" or "mqtts", Host: not "", UserInfo: "" }
            && address is { PathAndQuery: "/", Fragment: "" }
                ? address
                : null;
    }

    public MqttClientOptions CreateOptions(string clientId, MqttProtocolVersion version)
    {
        var hasTls = Address.Scheme == "mqtts";
        var port = Address.Port > 0 ? Address.Port : hasTls ? 8883 : 1883;
        var options = new MqttClientOptionsBuilder()
            .WithTcpServer(Address.IdnHost, port)
            .WithClientId(clientId)
            .WithProtocolVersion(version)
            .WithKeepAlivePeriod(Timeout)
            .WithTimeout(Timeout);
        if (version == MqttProtocolVersion.V500)
        {
            // Mosquitto drops the messages that fit neither into this window nor into its queue.
            options.WithReceiveMaximum(ushort.MaxValue);
        }

        if (User is not null)
        {
            options.WithCredentials(User, Password);
        }

        var built = (hasTls ? options.WithTlsOptions(ConfigureTls) : options).Build();
        ((MqttClientTcpOptions)built.ChannelOptions).BufferSize = BufferBytes;
        return built;
    }

    private void ConfigureTls(MqttClientTlsOptionsBuilder tls)
    {
        tls.WithTargetHost(Address.IdnHost).WithRevocationMode(X509RevocationMode.NoCheck);
        if (Authorities is not null)
        {
            tls.WithTrustChain(Authorities);
        }

        if (Certificate is not null)
        {
            tls.WithClientCertificates([Certificate]);
        }
    }
}
