using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Access;
using Gossip.Tests;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Crypto.Operators;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;
using BigInteger = Org.BouncyCastle.Math.BigInteger;

namespace Gossip.Mqtt.Tests;

/// <summary>Which files of authorities count, and which certificates they admit.</summary>
[Slow]
public sealed class AuthorityFileTests
{
    [Theory]
    [InlineData("a.pem b.CRT c.cer ca.key old.pem.disabled notes", "a.pem b.CRT c.cer")]
    [InlineData("0123abcd.0 0123abcd.12 0123abcd.r0 0123abcd.0~ a.pem", "0123abcd.0 0123abcd.12")]
    public async Task A_directory_counts_its_hashed_names_or_else_its_certificates(
        string files, string expected)
    {
        await using var rig = new AccessRig();
        Array.ForEach(files.Split(' '), name => rig.Write(name, ""));

        Assert.Equal(
            expected.Split(' '),
            ClientTrust.ListAuthorityFiles(rig.Folder).Select(Path.GetFileName));
    }

    /// <summary>Before OpenSSL 3.2, "openssl x509 -req" issues version 1 by default.</summary>
    [Theory]
    [InlineData("SHA256withRSA", 2048, false, null)]
    [InlineData("SHA256withRSA", 2048, true, "is revoked")]
    [InlineData("SHA1withRSA", 2048, false, "SHA-1")]
    [InlineData("SHA256withRSA", 1024, false, "below 2048 bits")]
    public void A_certificate_of_version_1_from_an_RSA_authority_counts_unless_weak_or_revoked(
        string signature, int bits, bool isRevoked, string? refusal)
    {
        var now = TimeProvider.System.GetUtcNow();
        using var key = RSA.Create(bits);
        var request = new CertificateRequest(
            "CN=Old", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(TestAuthority.IsAuthority);
        using var root = request.CreateSelfSigned(now.AddDays(-9), now.AddDays(9));
        var pair = DotNetUtilities.GetRsaKeyPair(key);
        var generator = new X509V1CertificateGenerator();
        generator.SetSerialNumber(BigInteger.One);
        generator.SetIssuerDN(X509Name.GetInstance(root.SubjectName.RawData));
        generator.SetSubjectDN(new("CN=pump"));
        generator.SetNotBefore(now.UtcDateTime.AddDays(-1));
        generator.SetNotAfter(now.UtcDateTime.AddDays(1));
        generator.SetPublicKey(pair.Public);
        var issued = generator.Generate(new Asn1SignatureFactory(signature, pair.Private));
        using var pump = X509CertificateLoader.LoadCertificate(issued.GetEncoded());
        var list = new CertificateRevocationListBuilder();
        if (isRevoked)
        {
            list.AddEntry(pump);
        }

        var encoded = list.Build(
            root, 1, now.AddDays(1), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var lists = Content(PemEncoding.WriteString("X509 CRL", encoded));
        var trust = ClientTrust.Parse("", [Content(root.ExportCertificatePem())], lists);

        var error = Record.Exception(() => trust.Validate(pump, [], now));

        Assert.Equal(1, pump.Version);
        Assert.Matches(refusal ?? "^$", error?.Message ?? "");
    }

    private static FileContent Content(string text) => new("file", Encoding.UTF8.GetBytes(text));
}
