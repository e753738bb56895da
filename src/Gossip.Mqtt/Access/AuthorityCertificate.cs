using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Api.Packages.Files;

namespace Gossip.Mqtt.Access;

/// <summary>A certificate in a file of authorities.</summary>
/// <param name="Certificate">The certificate.</param>
/// <param name="IsForClients">False if OpenSSL's trust settings exclude TLS clients.</param>
internal sealed record AuthorityCertificate(X509Certificate2 Certificate, bool IsForClients)
{
    public const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private const string AnyUsage = "2.5.29.37.0";

    /// <summary>The labels that OpenSSL reads.</summary>
    private static readonly string[] Labels =
        ["CERTIFICATE", "TRUSTED CERTIFICATE", "X509 CERTIFICATE"];

    private static readonly Asn1Tag Rejections = new(TagClass.ContextSpecific, 0, true);

    public bool IsRoot => Certificate.SubjectName.Name == Certificate.IssuerName.Name;

    /// <exception cref="AccessFileException">A block is damaged.</exception>
    public static List<AuthorityCertificate> ReadAll(IEnumerable<FileContent> files) =>
    [
        .. from file in files
           from label in Labels
           from authority in PemBlocks.Read(file, label, Decode)
           select authority,
    ];

    /// <summary>The trust settings follow the certificate: first its uses, then its rejections.
    /// </summary>
    private static AuthorityCertificate Decode(ReadOnlyMemory<byte> block)
    {
        var reader = new AsnReader(block, AsnEncodingRules.BER);
        var certificate = X509CertificateLoader.LoadCertificate(reader.ReadEncodedValue().Span);
        if (!reader.HasData)
        {
            return new(certificate, IsForClients: true);
        }

        var settings = reader.ReadSequence();
        var isTrusted = ReadUsages(settings, Asn1Tag.Sequence)?.Exists(IncludesClients) ?? true;
        var isRejected = ReadUsages(settings, Rejections)?.Exists(IncludesClients) ?? false;
        return new(certificate, isTrusted && !isRejected);
    }

    private static bool IncludesClients(string usage) => usage is ClientAuthentication or AnyUsage;

    private static List<string>? ReadUsages(AsnReader settings, Asn1Tag tag)
    {
        if (!settings.HasData || settings.PeekTag() != tag)
        {
            return null;
        }

        List<string> usages = [];
        var list = settings.ReadSequence(tag);
        while (list.HasData)
        {
            usages.Add(list.ReadObjectIdentifier());
        }

        return usages;
    }
}
