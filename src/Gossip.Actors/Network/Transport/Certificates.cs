using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Certificates that carry a node's key. Each node signs its own: TLS proves that the peer has the
/// private key, the key is the DID, and names, dates and issuers mean nothing.
/// </summary>
internal static class Certificates
{
    private const string EcKeyOid = "1.2.840.10045.2.1";

    /// <summary>The curve's object identifier in DER; explicit parameters are refused.</summary>
    private static readonly byte[] P256Parameters =
        [0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];

    // Dates that no clock is outside of: a wrong clock must not part two nodes.
    private static readonly DateTimeOffset Begin = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset End = new(9999, 12, 31, 23, 59, 59, TimeSpan.Zero);

    /// <summary>
    /// Makes this node's certificate, while the node goes on starting: .NET reads all of the
    /// system's root certificates for it, although none is used.
    /// </summary>
    public static Task<SslStreamCertificateContext> SelfSignedAsync(P256Signer keys)
    {
        using var key = keys.CopyKey();
        var request = new CertificateRequest("CN=gossip", key, HashAlgorithmName.SHA256);
        var usable = KeyStore.ForTls(request.CreateSelfSigned(Begin, End));
        return Task.Run(() => SslStreamCertificateContext.Create(usable, null, offline: true));
    }

    /// <summary>Reads the DID; null unless it is an uncompressed P-256 key.</summary>
    public static Did? DidOf(X509Certificate? certificate)
    {
        if (certificate is not X509Certificate2 { PublicKey: var key }
            || key.Oid.Value != EcKeyOid
            || !P256Parameters.AsSpan().SequenceEqual(key.EncodedParameters?.RawData)
            || key.EncodedKeyValue.RawData is not [4, ..] point
            || point.Length != 65)
        {
            return null;
        }

        return Did.FromKey([(byte)(2 + (point[64] & 1)), .. point[1..33]]);
    }

    public static SslServerAuthenticationOptions Server(
        SslStreamCertificateContext own, SslProtocols protocols = SslProtocols.Tls13) =>
        new()
        {
            ServerCertificateContext = own,
            ClientCertificateRequired = true,
            EnabledSslProtocols = protocols,
            CipherSuitesPolicy = TlsPolicy.SuitesFor(protocols),
            AllowTlsResume = false,
            AllowRenegotiation = false,
            CertificateChainPolicy = NoChain(),
            RemoteCertificateValidationCallback = IsPeer,
        };

    public static SslClientAuthenticationOptions Client(
        SslStreamCertificateContext own, SslProtocols protocols = SslProtocols.Tls13) =>
        new()
        {
            TargetHost = "gossip",
            ClientCertificateContext = own,
            EnabledSslProtocols = protocols,
            CipherSuitesPolicy = TlsPolicy.SuitesFor(protocols),
            AllowTlsResume = false,
            AllowRenegotiation = false,
            CertificateChainPolicy = NoChain(),
            RemoteCertificateValidationCallback = IsPeer,
        };

    private static bool IsPeer(
        object sender,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors) => DidOf(certificate) is not null;

    /// <summary>Returns a policy that never fetches anything for a peer's certificate.</summary>
    private static X509ChainPolicy NoChain() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };
}
