using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;

namespace Gossip.Mqtt.Access;

/// <summary>
/// The certificates of which a list shows that they are not revoked (RFC 5280, section 5.2).
/// </summary>
internal sealed class RevocationScope
{
    /// <summary>A list with any other critical extension may mean something else.</summary>
    private static readonly DerObjectIdentifier[] Known =
    [
        X509Extensions.IssuingDistributionPoint, X509Extensions.DeltaCrlIndicator,
        X509Extensions.AuthorityKeyIdentifier, X509Extensions.CrlNumber,
    ];

    private readonly string[] _points;

    public RevocationScope(X509Extensions? extensions)
    {
        var point = IssuingDistributionPoint.GetInstance(
            extensions?.GetExtensionParsedValue(X509Extensions.IssuingDistributionPoint));
        IsForAuthorities = point is { OnlyContainsCACerts: true };
        var isPartial = IsForAuthorities
            || point is { OnlyContainsAttributeCerts: true } or { OnlySomeReasons: not null };
        var critical = extensions?.GetCriticalExtensionOids() ?? [];
        IsForClients = !isPartial && !critical.Except(Known).Any();
        IsDelta = extensions?.GetExtension(X509Extensions.DeltaCrlIndicator) is not null;
        _points = NamesOf(point?.DistributionPoint);
    }

    public bool IsForClients { get; }

    public bool IsForAuthorities { get; }

    /// <summary>Whether the list has only the changes since a full list.</summary>
    public bool IsDelta { get; }

    /// <summary>Returns the places at which a certificate's lists are published.</summary>
    public static string[] DistributionPointsOf(X509Certificate2 certificate) =>
        certificate.Extensions[X509Extensions.CrlDistributionPoints.Id] is { } extension
            ? [.. CrlDistPoint.GetInstance(extension.RawData).GetDistributionPoints()
                .SelectMany(point => NamesOf(point.DistributionPointName))]
            : [];

    /// <summary>An authority can divide its certificates among the lists of several places.
    /// </summary>
    public bool Covers(CertificatePath client) => IsForClients
        && (_points is [] || client.DistributionPoints is []
            || _points.Intersect(client.DistributionPoints).Any());

    private static string[] NamesOf(DistributionPointName? point) =>
        point?.Name is GeneralNames names ? [.. names.GetNames().Select(name => $"{name}")] : [];
}
