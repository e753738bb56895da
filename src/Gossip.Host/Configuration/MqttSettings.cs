using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.Mqtt;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Configuration;

/// <summary>
/// Settings of the MQTT listener. reference.conf describes each, and <c>Schema</c> has the ranges.
/// </summary>
internal sealed record MqttSettings
{
    private static readonly MqttOptions Defaults = new();

    /// <summary>Without an address, the listener is off.</summary>
    public IReadOnlyList<ListenAddress> Listen { get; init; } = [];

    /// <summary>If this is null, the listener uses the certificate of the API.</summary>
    public string? Certificate { get; init; }

    public string? CertificateKey { get; init; }

    public TlsVersion TlsVersion { get; init; } = TlsVersion.Any;

    public bool AllowPlaintext { get; init; }

    public bool AllowAnonymous { get; init; }

    public MqttFilters Anonymous { get; init; } = MqttFilters.Everything;

    public IReadOnlyList<string> Origins { get; init; } = [];

    public string Topic { get; init; } = Defaults.Topic;

    public string ClientsTopic { get; init; } = Defaults.ClientsTopic;

    public MqttAcks Acks { get; init; } = Defaults.Acks;

    public TimeSpan Keep { get; init; } = Defaults.Keep;

    public long KeepBytes { get; init; } = Defaults.KeepBytes;

    public int ConnectionsMax { get; init; } = Defaults.MaxConnections;

    public int PayloadBytesMax { get; init; } = Defaults.MaxPayloadBytes;

    public int NameBytesMax { get; init; } = Defaults.MaxNameBytes;

    public int SubscriptionsMax { get; init; } = Defaults.MaxSubscriptions;

    public int SharedSubscriptionsMax { get; init; } = Defaults.MaxSharedSubscriptions;

    public TimeSpan SessionExpiryMax { get; init; } = Defaults.MaxSessionExpiry;

    public TimeSpan? KeepAliveMax { get; init; } = Defaults.MaxKeepAlive;

    public TimeSpan ConnectTimeout { get; init; } = Defaults.ConnectTimeout;

    public TimeSpan NodeTimeout { get; init; } = Defaults.NodeTimeout;

    public TimeSpan StartTimeout { get; init; } = Defaults.StartTimeout;

    public TimeSpan SharedAckTimeout { get; init; } = Defaults.SharedAckTimeout;

    /// <summary>Returns the listener's options, without TLS and authentication.</summary>
    public MqttOptions ToOptions() => new()
    {
        Listen = [.. Listen.Select(address => $"{address}")],
        AllowPlaintext = AllowPlaintext,
        AllowedOrigins =
            [.. Origins.Select(text => WebOrigin.Parse(text)!.GetLeftPart(UriPartial.Authority))],
        Topic = Topic,
        ClientsTopic = ClientsTopic,
        Acks = Acks,
        Keep = Keep,
        KeepBytes = KeepBytes,
        MaxConnections = ConnectionsMax,
        MaxPayloadBytes = PayloadBytesMax,
        MaxNameBytes = NameBytesMax,
        MaxSubscriptions = SubscriptionsMax,
        MaxSharedSubscriptions = SharedSubscriptionsMax,
        MaxSessionExpiry = SessionExpiryMax,
        MaxKeepAlive = KeepAliveMax,
        ConnectTimeout = ConnectTimeout,
        NodeTimeout = NodeTimeout,
        StartTimeout = StartTimeout,
        SharedAckTimeout = SharedAckTimeout,
    };

    /// <summary>Validates the settings; each message begins with the name of a key.</summary>
    public IEnumerable<string> Refusals(ApiSettings http)
    {
        if ((Certificate is null) != (CertificateKey is null))
        {
            yield return "mqtt.certificate: must be set together with certificate-key";
        }

        if (Topic == ClientsTopic)
        {
            yield return "mqtt.clients-topic: must differ from gossip.mqtt.topic";
        }

        foreach (var address in Listen)
        {
            if (address.HasTls && (Certificate ?? http.Certificate) is null)
            {
                yield return $"mqtt.listen: {address} needs a certificate. Set "
                    + "gossip.mqtt.certificate and gossip.mqtt.certificate-key";
            }

            if (!address.IsLoopback && !address.HasTls && !AllowPlaintext)
            {
                yield return $"mqtt.listen: {address} is not a loopback address, so it requires "
                    + "TLS. Use mqtts:// or wss://, or set gossip.mqtt.allow-plaintext to send "
                    + "tokens and messages unencrypted";
            }

            if (!address.IsLoopback && http.Tokens is null && !AllowAnonymous)
            {
                yield return $"mqtt.listen: {address} is not a loopback address, so it requires "
                    + "tokens. Set gossip.http.tokens (create a token with gossip token create "
                    + "--scope mqtt), or set gossip.mqtt.allow-anonymous to admit everybody";
            }
        }
    }
}
