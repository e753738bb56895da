using System.Security.Cryptography;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Storage;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Mqtt.Access;

namespace Gossip.Host.Import;

/// <summary>Something that the user must know about one of Mosquitto's files.</summary>
internal sealed record FileFinding(ImportNoteKind Kind, string Text);

/// <summary>Reads the files that Mosquitto's configuration names, as a node does.</summary>
internal static class FileInspection
{
    private const int KeyBytesMax = 256 * 1024;

    public static FileFinding[] Inspect(
        string setting, string path, string? partner, DateTimeOffset now)
    {
        try
        {
            return [.. Load(setting, path, partner, now)];
        }
        catch (Exception e) when (IsUnusable(e))
        {
            return [new(ImportNoteKind.UnusableFile, Explain(e, setting, path))];
        }
    }

    /// <inheritdoc cref="IMachine.CompletesChain"/>
    public static bool? CompletesChain(string authorities, string certificate)
    {
        if (OrNull(() => ReadCertificates(certificate)) is not [.., { IsRoot: false } last])
        {
            return false;
        }

        return OrNull(() => ReadCertificates(authorities))?.Exists(
            issuer => !issuer.IsRoot && issuer.Certificate.Subject == last.Certificate.Issuer);
    }

    public static string? TryReadText(string path) => OrNull(() => Read(path).ReadText());

    public static T? OrNull<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (IsUnusable(e))
        {
            return null;
        }
    }

    private static bool IsUnusable(Exception error) => error is IOException
        or UnauthorizedAccessException or AccessFileException or CryptographicException
        or ArgumentException;

    private static string Explain(Exception error, string setting, string path) => error switch
    {
        FileNotFoundException or DirectoryNotFoundException =>
            $"{error.Message} {MosquittoPaths.Advice}",

        // Other permissions could keep Mosquitto from starting again.
        FileExposedException { IsCausedByFolder: false } or UnauthorizedAccessException
            when setting is "keyfile" =>
            "The node needs a key that only its own user can read. Leave this file as it is for "
            + "Mosquitto, and set mqtt.certificate-key to a private copy. To make one, run: "
            + ShellCommand.Format("install -m 600", [path, "mqtt.key"]),
        CryptographicException or ArgumentException =>
            "The node needs a server certificate and its unencrypted key, both in PEM format. "
            + error.Message,
        _ => error.Message,
    };

    private static IEnumerable<FileFinding> Load(
        string setting, string path, string? partner, DateTimeOffset now)
    {
        switch (setting)
        {
            case "keyfile":
                PrivateFile.Read(path, KeyBytesMax);
                return [];
            case "certfile":
                // A key that cannot be read is reported for its own line.
                ApiCertificate.ReadOwn(Read(path).ReadText(), TryReadText(partner!)).Dispose();
                ReadCertificates(path);
                return [];
            case "password_file":
                return AsWarnings(PasswordFile.Parse(Read(path)).Warnings);
            case "acl_file":
                return AsWarnings(AclFile.Parse(Read(path)).Warnings);
            case "crlfile":
                var trust = ClientTrust.Parse(partner!, ReadAuthorityFiles(partner!), Read(path));
                return trust.FindOutdatedLists(now)
                    .Select(list => new FileFinding(ImportNoteKind.StopsWorking, list.Problem));
            default:
                ClientTrust.Parse(path, ReadAuthorityFiles(path), null);
                return FindWeakAuthorities(path);
        }
    }

    private static IEnumerable<FileFinding> AsWarnings(IEnumerable<string> texts) =>
        texts.Select(text => new FileFinding(ImportNoteKind.Warning, text));

    private static IEnumerable<FileFinding> FindWeakAuthorities(string path) =>
        from authority in ReadCertificates(path)
        let certificate = authority.Certificate
        where CertificateStrength.HasShortKey(certificate)
            || (!authority.IsRoot && CertificateStrength.HasWeakSignature(certificate))
        select new FileFinding(
            ImportNoteKind.StopsWorking,
            $"The node refuses the clients of {certificate.Subject}, because this authority has "
            + "an RSA key below 2,048 bits, or is signed with SHA-1 or MD5.");

    private static FileContent Read(string path) => FileSet.Of(path).ReadAll()[0];

    private static IEnumerable<FileContent> ReadAuthorityFiles(string path) =>
        ClientTrust.ListAuthorityFiles(path).Select(Read);

    private static List<AuthorityCertificate> ReadCertificates(string path) =>
        AuthorityCertificate.ReadAll(ReadAuthorityFiles(path));
}
