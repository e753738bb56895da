using System.Collections.Concurrent;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Validates client certificates against one version of the authorities and their revocation lists.
/// Thread-safe.
/// </summary>
internal sealed class ClientTrust
{
    private const string NetscapeType = "2.16.840.1.113730.1.1";
    private const string NotForClients = "Its certificate is not meant for TLS clients.";

    private readonly X509Certificate2Collection _authorities;
    private readonly HashSet<string> _identities;
    private readonly HashSet<string> _rejected;
    private readonly List<RevocationList>? _lists;
    private readonly ConcurrentDictionary<string, CertificateIssuer> _issuers = new();
    private readonly ConcurrentDictionary<string, RevocationList[]> _listsByIssuer = new();

    private ClientTrust(List<AuthorityCertificate> all, FileContent? revocations)
    {
        var byTrust = all.ToLookup(one => one.IsForClients, one => one.Certificate);
        _authorities = [.. byTrust[true]];
        _identities = [.. _authorities.Select(IdentityOf)];
        _rejected = [.. byTrust[false].Select(IdentityOf).Except(_identities)];
        _lists = revocations is null ? null : ReadLists(revocations, _authorities);
    }

    /// <summary>
    /// Returns a file, or the authorities' files in a directory. If openssl rehash has linked
    /// certificates there, only the links count, as in Mosquitto.
    /// </summary>
    public static IEnumerable<string> ListAuthorityFiles(string path)
    {
        if (!Directory.Exists(path))
        {
            return [path];
        }

        var files = Directory.GetFiles(path);
        Func<string, bool> counts = files.Any(HasHashedName) ? HasHashedName : HasPemExtension;
        return files.Where(counts).Where(HasTarget).Order(StringComparer.Ordinal);
    }

    /// <exception cref="AccessFileException">A file is invalid.</exception>
    public static ClientTrust Parse(
        string path, IEnumerable<FileContent> authorityFiles, FileContent? revocations)
    {
        var authorities = AuthorityCertificate.ReadAll(authorityFiles);
        if (!authorities.Exists(one => one is { IsRoot: true, IsForClients: true }))
        {
            throw new AccessFileException(
                $"{path} has no root certificate in PEM format. Add the self-signed certificate "
                + "of the authority that issues the clients' certificates. In a directory, only "
                + "the links of openssl rehash count, or else *.pem, *.crt and *.cer.");
        }

        return new(authorities, revocations);
    }

    /// <summary>Describes the issuers whose lists do not say which clients are revoked now.
    /// </summary>
    public IEnumerable<(string Issuer, string Problem)> FindOutdatedLists(DateTimeOffset now)
    {
        // A root whose intermediates issue the clients needs only a list for authorities.
        var all = _lists ?? [];
        var needed = all.FindAll(list => !list.Scope.IsForAuthorities);
        foreach (var lists in (needed is [] ? all : needed).GroupBy(list => list.Issuer))
        {
            var usable = lists.Where(list => list.Scope.IsForClients).ToList();
            if (!usable.Exists(list => IsFullAndCurrent(list, now)))
            {
                var cause = usable.Exists(list => !list.Scope.IsDelta) ? "has expired"
                    : usable is not [] ? "is only a delta list"
                    : "is only for authorities or for some reasons, or has an unknown critical "
                        + "extension";
                yield return (lists.Key,
                    $"The revocation list of {lists.Key} {cause}, so the MQTT listener refuses the "
                    + "certificates of that authority.");
            }
        }
    }

    /// <exception cref="MqttRefusalException">The certificate is not accepted.</exception>
    public CertificatePath Validate(
        X509Certificate2 certificate, IEnumerable<byte[]> intermediates, DateTimeOffset now)
    {
        var path = BuildPath(certificate, intermediates, now);
        var refusal = FindLoss(path) ?? FindWrongUsage(certificate) ?? FindExpiredList(path, now);
        return refusal is null
            ? path
            : throw new MqttRefusalException(Reason.NotAuthorized, refusal);
    }

    /// <summary>Says why these files do not accept a path, or returns null if they do.</summary>
    public string? FindLoss(CertificatePath path) => path switch
    {
        _ when !path.Authorities.All(_identities.Contains) =>
            "The authority of its certificate is no longer in mqtt.client-authority.",
        _ when path.Links.Any(link => _rejected.Contains(link.Issuer.Identity)) =>
            "An issuer of its certificate is not trusted for clients in mqtt.client-authority.",
        _ when _lists is null => null,
        _ when !ListsFor(path).Any() =>
            "The issuer of its certificate has no list in mqtt.client-revocations that covers it.",
        _ when IsRevoked(path.Links[0]) => "Its certificate is revoked.",
        _ when path.Links.Any(IsRevoked) => "An issuer of its certificate is revoked.",
        _ => null,
    };

    /// <summary>Whether a file has the name that openssl rehash gives a link.</summary>
    public static bool HasHashedName(string path) =>
        Path.GetFileName(path).Split('.') is [{ Length: 8 } hash, { Length: > 0 } number]
        && hash.All(char.IsAsciiHexDigitLower) && number.All(char.IsAsciiDigit);

    /// <summary>A delta list lacks the certificates that were revoked earlier.</summary>
    private static bool IsFullAndCurrent(RevocationList list, DateTimeOffset now) =>
        !list.Scope.IsDelta && list.ExpiresAt >= now;

    private static bool HasPemExtension(string path) =>
        Path.GetExtension(path).ToUpperInvariant() is ".PEM" or ".CRT" or ".CER";

    /// <summary>A directory for OpenSSL keeps the link to a certificate that was deleted.</summary>
    private static bool HasTarget(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.Exists != false;

    private static List<RevocationList> ReadLists(
        FileContent file, X509Certificate2Collection authorities)
    {
        var lists = PemBlocks.Read(file, "X509 CRL", encoded => new RevocationList(encoded));
        if (lists.Count == 0)
        {
            throw new AccessFileException(
                $"{file.Path} has no revocation list in PEM format. To convert one, use openssl "
                + "crl -inform DER.");
        }

        // The list of an intermediate that only clients send is verified when one of them connects.
        var known = authorities.Select(authority => authority.RawData).ToList();
        return lists.Find(list => known.Any(list.Names) && !known.Any(list.IsSignedBy)) is { } bad
            ? throw new AccessFileException(
                $"{file.Path} has a revocation list that its authority {bad.Issuer} did not sign.")
            : lists;
    }

    private static string IdentityOf(X509Certificate2 authority) => Convert.ToHexString(
        SHA512.HashData([.. authority.SubjectName.RawData, .. authority.GetPublicKey()]));

    private static string? FindWrongUsage(X509Certificate2 certificate) =>
        certificate.Extensions.All(AllowsClients) ? null : NotForClients;

    private static bool AllowsClients(X509Extension extension) => extension switch
    {
        X509KeyUsageExtension { KeyUsages: var usages } =>
            usages.HasFlag(X509KeyUsageFlags.DigitalSignature)
            || usages.HasFlag(X509KeyUsageFlags.KeyAgreement),

        // Its first bit stands for TLS clients.
        { Oid.Value: NetscapeType } =>
            new AsnReader(extension.RawData, AsnEncodingRules.BER).ReadBitString(out _)
                is [>= 0x80, ..],
        _ => true,
    };

    private static string Describe(X509ChainStatusFlags flags) => flags switch
    {
        _ when flags.HasFlag(X509ChainStatusFlags.PartialChain)
            || flags.HasFlag(X509ChainStatusFlags.UntrustedRoot) =>
            "Its certificate is not from an authority in mqtt.client-authority.",
        _ when flags.HasFlag(X509ChainStatusFlags.NotTimeValid) =>
            "Its certificate, or that of an issuer, has expired or is not valid yet.",
        _ when flags.HasFlag(X509ChainStatusFlags.NotValidForUsage) => NotForClients,
        _ => $"Its certificate is invalid ({flags}).",
    };

    private CertificatePath BuildPath(
        X509Certificate2 certificate, IEnumerable<byte[]> intermediates, DateTimeOffset now)
    {
        X509Certificate2[] sent = [.. intermediates.Select(X509CertificateLoader.LoadCertificate)];
        var policy = PresentedCertificates.CreateOfflinePolicy();
        policy.CustomTrustStore.AddRange(_authorities);
        policy.ExtraStore.AddRange(_authorities);
        policy.ExtraStore.AddRange(sent);
        policy.ApplicationPolicy.Add(new(AuthorityCertificate.ClientAuthentication));
        policy.VerificationTime = now.UtcDateTime;
        using var chain = new X509Chain { ChainPolicy = policy };
        var isValid = chain.Build(certificate);
        var elements = chain.ChainElements.Select(element => element.Certificate).ToArray();
        try
        {
            var flags = chain.ChainStatus.Aggregate(
                X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
            var refusal = isValid ? CertificateStrength.FindWeakness(elements) : Describe(flags);
            return refusal is null
                ? ToPath(elements)
                : throw new MqttRefusalException(Reason.NotAuthorized, refusal);
        }
        finally
        {
            Array.ForEach([.. elements, .. sent], used => used.Dispose());
        }
    }

    private CertificatePath ToPath(X509Certificate2[] chain)
    {
        // A self-signed certificate that is itself an authority is its own issuer.
        var issuers = chain.Skip(1).DefaultIfEmpty(chain[0])
            .Select(issuer => _issuers.GetOrAdd(IdentityOf(issuer), id => new(id, issuer.RawData)))
            .ToList();
        return new(
            [.. chain.Zip(issuers, (own, issuer) => (own.SerialNumberBytes.ToArray(), issuer))],
            [.. issuers.Select(issuer => issuer.Identity).Where(_identities.Contains)],
            _lists is null ? [] : RevocationScope.DistributionPointsOf(chain[0]));
    }

    private string? FindExpiredList(CertificatePath path, DateTimeOffset now) =>
        _lists is not null && !ListsFor(path).Any(list => IsFullAndCurrent(list, now))
            ? "The revocation list of its certificate's issuer has expired, or is a delta list."
            : null;

    private bool IsRevoked((byte[] Serial, CertificateIssuer Issuer) link) =>
        ListsOf(link.Issuer).Any(list => list.Contains(link.Serial));

    private IEnumerable<RevocationList> ListsFor(CertificatePath client) =>
        ListsOf(client.Links[0].Issuer).Where(list => list.Scope.Covers(client));

    private RevocationList[] ListsOf(CertificateIssuer issuer) => _listsByIssuer.GetOrAdd(
        issuer.Identity, _ => [.. _lists!.Where(list => list.IsSignedBy(issuer.Encoded))]);
}
