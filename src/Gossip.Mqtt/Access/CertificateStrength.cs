using System.Security.Cryptography.X509Certificates;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Recognizes the certificates that Mosquitto refuses at OpenSSL's security level 2. The
/// framework's chains accept them.
/// </summary>
internal static class CertificateStrength
{
    private const int RsaBitsMin = 2048;

    private static readonly HashSet<string?> WeakSignatures =
    [
        "1.2.840.113549.1.1.2", // MD2 with RSA
        "1.2.840.113549.1.1.3", // MD4 with RSA
        "1.2.840.113549.1.1.4", // MD5 with RSA
        "1.2.840.113549.1.1.5", // SHA-1 with RSA
        "1.3.14.3.2.29", // SHA-1 with RSA, under an older identifier
        "1.2.840.10040.4.3", // SHA-1 with DSA
        "1.2.840.10045.4.1", // SHA-1 with ECDSA
    ];

    /// <summary>Returns the reason to refuse a chain, or null.</summary>
    /// <param name="chain">It ends with the root, on whose own signature nothing depends.</param>
    public static string? FindWeakness(X509Certificate2[] chain) => chain switch
    {
        _ when chain.SkipLast(1).Any(HasWeakSignature) =>
            "Its certificate, or that of an issuer, is signed with SHA-1 or MD5.",
        _ when chain.Any(HasShortKey) =>
            $"Its certificate, or that of an issuer, has an RSA key below {RsaBitsMin} bits.",
        _ => null,
    };

    public static bool HasWeakSignature(X509Certificate2 certificate) =>
        WeakSignatures.Contains(certificate.SignatureAlgorithm.Value);

    public static bool HasShortKey(X509Certificate2 certificate)
    {
        using var key = certificate.GetRSAPublicKey();
        return key?.KeySize < RsaBitsMin;
    }
}
