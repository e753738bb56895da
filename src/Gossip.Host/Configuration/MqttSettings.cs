using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Hosting;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Transport;

namespace Gossip.Host.Configuration;

/// <summary>Adds the settings of the MQTT listener that only the command has.</summary>
internal sealed record MqttSettings : ListenerSettings
{
    public string? CertificateIssuers { get; init; }

    public bool ReloadOnSighup { get; init; }

    public TlsVersion TlsVersion { get; init; } = TlsVersion.Any;

    public MqttFilters Anonymous { get; init; } = MqttFilters.Everything;

    public AddressAccess AccessAt(ListenAddress address) => AddressAccess.Of(address, ToOptions());

    /// <summary>
    /// Unless the settings decide it, a node without tokens admits the clients on its own machine
    /// and those with a certificate.
    /// </summary>
    public bool AdmitsAnonymousAt(ListenAddress address, bool hasTokens)
    {
        var access = AccessAt(address);
        return access.AllowsAnonymous ?? (!hasTokens
            && (access.NeedsCertificate || Listen.All(other => other.IsLoopback)));
    }

    /// <summary>Validates the settings; each message begins with the name of a key.</summary>
    public IEnumerable<string> Refusals(ApiSettings http)
    {
        if ((Certificate is null) != (CertificateKey is null))
        {
            yield return "mqtt.certificate: must be set together with certificate-key";
        }

        if (CertificateIssuers is not null && Certificate is null)
        {
            yield return "mqtt.certificate-issuers: needs gossip.mqtt.certificate";
        }

        if (Topic == ClientsTopic)
        {
            yield return "mqtt.clients-topic: must differ from gossip.mqtt.topic";
        }

        if (OptionRules.IsInMemory(Topic))
        {
            yield return "mqtt.topic: cannot be a memory topic. Use gossip.mqtt.memory-filters";
        }

        if (OptionRules.IsInMemory(ClientsTopic))
        {
            yield return "mqtt.clients-topic: cannot be a memory topic";
        }

        if (MemoryTopic is not null && !OptionRules.IsInMemory(MemoryTopic))
        {
            yield return "mqtt.memory-topic: must begin with memory:";
        }

        if (!RequestRoutes.AreDistinct(RequestTopics, Topic))
        {
            yield return "mqtt.request-topics: must differ from each other and from "
                + "gossip.mqtt.topic, also without their owners";
        }

        foreach (var address in Listen)
        {
            if (address.HasTls && (Certificate ?? http.Certificate) is null)
            {
                yield return $"mqtt.listen: {address.Location} needs a certificate. Set "
                    + "gossip.mqtt.certificate and gossip.mqtt.certificate-key";
            }

            if (!address.IsLoopback && !address.HasTls && !AllowPlaintext)
            {
                yield return $"mqtt.listen: {address.Location} is not a loopback address, so it "
                    + "requires TLS. Use mqtts:// or wss://, or set gossip.mqtt.allow-plaintext to "
                    + "send passwords, tokens and messages unencrypted";
            }

            var access = AccessAt(address);
            if (!address.IsLoopback && http.Tokens is null && !access.DecidesWhoConnects)
            {
                yield return $"mqtt.listen: {address.Location} is not a loopback address, so it "
                    + "requires tokens. Set gossip.http.tokens (create a token with gossip token "
                    + "create --scope mqtt), use gossip.mqtt.password-file or "
                    + "gossip.mqtt.client-certificate instead, or set gossip.mqtt.allow-anonymous "
                    + "to admit everybody";
            }

            if (access.NeedsCertificate && !address.HasTls)
            {
                yield return $"mqtt.listen: {address.Location} has no TLS, so it cannot ask for "
                    + "client certificates. Use mqtts:// or wss://";
            }

            if (access.NeedsCertificate && access.Authority is null)
            {
                yield return $"mqtt.listen: {address.Location} asks for client certificates. Set "
                    + "gossip.mqtt.client-authority";
            }
        }
    }
}
