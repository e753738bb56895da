using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Hosting;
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
    /// Unless the settings decide it, a node without tokens admits its own user and root on
    /// loopback, and clients with a certificate.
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
        if (HasHalfOfCertificate())
        {
            yield return "mqtt.certificate: must be set together with certificate-key";
        }

        if (CertificateIssuers is not null && Certificate is null)
        {
            yield return "mqtt.certificate-issuers: needs gossip.mqtt.certificate";
        }

        var rules = new OptionRules(
            NameOf, (Certificate ?? http.Certificate) is not null, http.Tokens is not null);
        foreach (var (key, reason) in rules.FindConflicts(ToOptions()))
        {
            yield return $"mqtt.{key}: {reason}";
        }
    }

    private static string NameOf(string key) => key switch
    {
        "tls" => "gossip.mqtt.certificate and gossip.mqtt.certificate-key",
        "authenticate" =>
            "gossip.http.tokens (create a token with gossip token create --scope mqtt)",
        _ => $"gossip.mqtt.{key}",
    };
}
