using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Mqtt.Tests;

/// <summary>Issues certificates with private keys, and revocation lists.</summary>
internal static class TestAuthority
{
    public static X509Extension IsAuthority =>
        X509BasicConstraintsExtension.CreateForCertificateAuthority();

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public static X509Certificate2 CreateRoot(string subject) =>
        Issue(null, subject, extension: IsAuthority);

    public static X509Certificate2 Issue(
        this X509Certificate2? issuer, string subject, int days = 9,
        X509Extension? extension = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        using var issuerKey = issuer?.GetECDsaPrivateKey();
        using var issued = request.Create(
            issuer?.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuerKey ?? key), Now.AddDays(-9),
            Now.AddDays(days), [0x9A, .. RandomNumberGenerator.GetBytes(8)]);
        using var withKey = issued.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(
            withKey.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
    }

    public static string Revoke(
        this X509Certificate2 issuer, X509Certificate2? revoked = null, int days = 9)
    {
        var list = new CertificateRevocationListBuilder();
        if (revoked is not null)
        {
            list.AddEntry(revoked);
        }

        var encoded = list.Build(
            issuer, 1, Now.AddDays(days), HashAlgorithmName.SHA256, thisUpdate: Now.AddDays(-9));
        return $"{PemEncoding.WriteString("X509 CRL", encoded)}\n";
    }
}
