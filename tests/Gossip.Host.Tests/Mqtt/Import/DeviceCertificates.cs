using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>An authority that issues and revokes the certificates of devices.</summary>
internal sealed class DeviceCertificates
{
    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly CertificateRevocationListBuilder _revoked = new();
    private readonly X509Certificate2 _authority;
    private byte _serial;

    public DeviceCertificates(string subject)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            X509BasicConstraintsExtension.CreateForCertificateAuthority());
        _authority = request.CreateSelfSigned(_now.AddDays(-2), _now.AddDays(2));
    }

    public string AuthorityPem => _authority.ExportCertificatePem();

    public string RevocationsPem => PemEncoding.WriteString("X509 CRL", _revoked.Build(
        _authority, 1, _now.AddDays(1), HashAlgorithmName.SHA256, thisUpdate: _now.AddDays(-1)));

    public X509Certificate2 Issue(string subject, bool isRevoked = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest(subject, key, HashAlgorithmName.SHA256)
            .Create(_authority, _now.AddDays(-1), _now.AddDays(1), [++_serial]);
        if (isRevoked)
        {
            _revoked.AddEntry(certificate, _now.AddDays(-1));
        }

        return certificate.CopyWithPrivateKey(key);
    }
}
