namespace Gossip.Mqtt.Access;

/// <summary>What a connection keeps of a validated chain, to check it after a reload.</summary>
/// <param name="Links">The certificates below the root, beginning with the client's.</param>
/// <param name="Authorities">The identities of the configured authorities in the chain.</param>
/// <param name="DistributionPoints">Where the client's revocation lists are published.</param>
internal sealed record CertificatePath(
    IReadOnlyList<(byte[] Serial, CertificateIssuer Issuer)> Links,
    IReadOnlyList<string> Authorities, IReadOnlyList<string> DistributionPoints);

/// <summary>The certificate of an authority, which the paths of many clients share.</summary>
/// <param name="Identity">Its name and key, which stay when the certificate is renewed.</param>
/// <param name="Encoded">The certificate.</param>
internal sealed record CertificateIssuer(string Identity, byte[] Encoded);
