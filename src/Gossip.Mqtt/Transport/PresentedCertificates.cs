using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Mqtt.Transport;

/// <summary>
/// Collects the certificates that a client sends in its TLS handshake. They are validated with its
/// CONNECT, where a refusal can be answered and logged with its reason.
/// </summary>
internal sealed class PresentedCertificates
{
    /// <summary>Real chains have one or two, and each makes the validation more expensive.
    /// </summary>
    private const int IntermediatesMax = 8;

    /// <summary>Null if the client has sent no certificate.</summary>
    public byte[]? Own { get; private set; }

    public IReadOnlyList<byte[]> Intermediates { get; private set; } = [];

    /// <summary>Makes the options of one connection ask for a certificate.</summary>
    public void AddRequest(SslServerAuthenticationOptions tls)
    {
        tls.ClientCertificateRequired = true;
        tls.RemoteCertificateValidationCallback = (_, own, chain, _) => Collect(own, chain);
        tls.CertificateRevocationCheckMode = X509RevocationMode.NoCheck;
        tls.CertificateChainPolicy = CreateOfflinePolicy();
        tls.AllowRenegotiation = false;

        // A resumed session would not repeat the client's intermediate certificates.
        tls.AllowTlsResume = false;
    }

    /// <summary>Returns a policy that trusts nobody yet, and downloads nothing.</summary>
    public static X509ChainPolicy CreateOfflinePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private bool Collect(X509Certificate? own, X509Chain? chain)
    {
        Own = own?.GetRawCertData();
        if (Own is not null && chain is not null)
        {
            // Only some systems put what the client has sent into the extra store.
            Intermediates =
            [
                .. chain.ChainElements.Skip(1).Select(element => element.Certificate)
                    .Union(chain.ChainPolicy.ExtraStore).Take(IntermediatesMax)
                    .Select(certificate => certificate.RawData),
            ];
        }

        return true;
    }
}
