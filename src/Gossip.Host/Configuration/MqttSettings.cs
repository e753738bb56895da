using Gossip.Actors;
using Gossip.Actors.Api.Packages.Files;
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

    /// <summary>
    /// Returns why the listener would refuse an ACL file. A file that cannot be read does not
    /// count, because a configuration is often checked on another machine, or by another user.
    /// </summary>
    public string? FindAclRefusal()
    {
        foreach (var path in Listen.Select(at => AccessAt(at).AclFile).OfType<string>().Distinct())
        {
            try
            {
                AccessFiles.ParseAcl(FileSet.Of(path).ReadAll()[0], ToOptions());
            }
            catch (AccessFileException e)
            {
                return e.Message;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException
                or ArgumentException)
            {
                // The next file may be readable.
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the first address whose own rules for access are lost, because a variable or a flag
    /// has replaced it with <see cref="ListenerSettings.Listen"/>.
    /// </summary>
    public ListenAddress? FindDropped(IEnumerable<ListenAddress> replaced, bool hasTokens) =>
        replaced.FirstOrDefault(old =>
            !Listen.Any(address => address.Query.SetsAllAccessOf(old.Query))
            && !Listen.All(address => IsHarmless(address, old, hasTokens)));

    /// <summary>
    /// A trial on loopback locks no device out, and admits nobody with more rights if it accepts
    /// only tokens, or has the same files.
    /// </summary>
    private bool IsHarmless(ListenAddress address, ListenAddress old, bool hasTokens) =>
        address.IsLoopback && !AdmitsAnonymousAt(address, hasTokens)
        && (AccessAt(address) is { PasswordFile: null, NeedsCertificate: false }
            || address.Query.SetsAllAccessOf(old.Query with { AllowAnonymous = null }));

    private static string NameOf(string key) => key switch
    {
        "tls" => "gossip.mqtt.certificate and gossip.mqtt.certificate-key",
        "authenticate" => "gossip.http.tokens (see gossip token create --help)",
        _ => $"gossip.mqtt.{key}",
    };
}
