using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Access;

/// <summary>The options for access that are in effect at one address.</summary>
internal sealed record AddressAccess(
    string? PasswordFile, string? AclFile, MqttClientCertificate Certificate, string? Authority,
    string? Revocations)
{
    /// <summary>
    /// If this is null, <see cref="MqttOptions.Authenticate"/> decides. Without it, the clients
    /// with a certificate are admitted, or else the node's own user and root.
    /// </summary>
    public bool? AllowsAnonymous { get; private init; }

    public bool NeedsCertificate => Certificate != MqttClientCertificate.None;

    public bool CertificateNamesUser =>
        Certificate is MqttClientCertificate.Name or MqttClientCertificate.Subject;

    /// <summary>Whether the options say who may connect, even without a callback.</summary>
    public bool DecidesWhoConnects =>
        PasswordFile is not null || NeedsCertificate || AllowsAnonymous == true;

    /// <summary>Whether a client gets the rights of any user whose name it sends.</summary>
    public bool TrustsUserNames => AclFile is not null && PasswordFile is null
        && !CertificateNamesUser && AllowsAnonymous == true;

    public static AddressAccess Of(ListenAddress address, MqttOptions options)
    {
        var own = Combine(address, options);

        // Whoever protects one address does not expect that another is open by default.
        var isProtected = options.Listen.Select(ListenAddress.TryParse).OfType<ListenAddress>()
            .Select(other => Combine(other, options))
            .Any(other => (other.PasswordFile ?? other.AclFile) is not null
                || (other.NeedsCertificate && !own.NeedsCertificate));
        bool? byDefault = options.AllowAnonymous ? true : isProtected ? false : null;
        return own with { AllowsAnonymous = address.Query.AllowAnonymous ?? byDefault };
    }

    private static AddressAccess Combine(ListenAddress address, MqttOptions options)
    {
        var query = address.Query;
        var certificate = address.HasTls ? options.ClientCertificate : MqttClientCertificate.None;
        return new(
            Choose(query.PasswordFile, options.PasswordFile),
            Choose(query.AclFile, options.AclFile),
            query.ClientCertificate ?? certificate,
            Choose(query.ClientAuthority, options.ClientAuthority),
            Choose(query.ClientRevocations, options.ClientRevocations));

        static string? Choose(string? own, string? general) => own is "" ? null : own ?? general;
    }
}
