using Gossip.Actors;
using Gossip.Mqtt.Hosting;

namespace Gossip.Host.Configuration;

/// <summary>Adds the settings of the MQTT listener that only the command has.</summary>
internal sealed record MqttSettings : ListenerSettings
{
    public TlsVersion TlsVersion { get; init; } = TlsVersion.Any;

    public MqttFilters Anonymous { get; init; } = MqttFilters.Everything;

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
