using Org.BouncyCastle.X509;
using BigInteger = Org.BouncyCastle.Math.BigInteger;

namespace Gossip.Mqtt.Access;

/// <summary>One authority's list of revoked certificates. The framework cannot verify one.
/// </summary>
internal sealed class RevocationList
{
    private readonly X509Crl _list;
    private readonly HashSet<BigInteger> _serials;

    public RevocationList(byte[] encoded)
    {
        _list = new(encoded);
        _serials = [.. _list.GetRevokedCertificates()?.Select(entry => entry.SerialNumber) ?? []];
        ExpiresAt = _list.NextUpdate is { } next
            ? new(next.Ticks, TimeSpan.Zero)
            : DateTimeOffset.MaxValue;
    }

    public DateTimeOffset ExpiresAt { get; }

    public string Issuer => $"{_list.IssuerDN}";

    public bool Contains(byte[] serial) => _serials.Contains(new(serial));

    /// <summary>Whether the list claims to come from the subject of a certificate.</summary>
    public bool Names(byte[] authority) =>
        _list.IssuerDN.Equivalent(new X509Certificate(authority).SubjectDN, inOrder: true);

    public bool IsSignedBy(byte[] authority)
    {
        try
        {
            return Names(authority)
                && _list.IsSignatureValid(new X509Certificate(authority).GetPublicKey());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The key is of another kind than the signature, or the parser rejects the certificate.
            return false;
        }
    }
}
