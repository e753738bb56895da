using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>
/// Address of a node's API, the token to send, and the certificates to trust. One in the authority
/// file is the node's own, accepted whatever its names and dates, or an issuer's.
/// </summary>
internal sealed record ApiEndpoint(
    string Address, string? Token = null, string? AuthorityFile = null)
{
    private const int BytesMax = 256 * 1024;

    /// <summary>The parsed address; with a token it must be https, or on loopback.</summary>
    public Uri Uri => !Uri.TryCreate(Address, UriKind.Absolute, out var uri)
        || uri.Scheme is not ("http" or "https")
            ? throw CommandException.Usage(
                $"The API address '{Address}' is invalid. Use http://host:port, as the node prints "
                + "it at startup.")
        : uri.Scheme == "http" && Token is not null && !uri.IsLoopback
            ? throw CommandException.Usage(
                $"The API address '{Address}' would send the token unencrypted. Use https://.")
        : uri;

    /// <summary>Returns the token that the environment gives; null if there is none.</summary>
    public static string? TokenOfEnvironment() =>
        EnvironmentNames.Read(EnvironmentNames.TokenFile) is { } file
            ? ReadToken(file)
            : EnvironmentNames.Read(EnvironmentNames.Token)?.Trim();

    /// <summary>Reads a token from a file that only its owner may access.</summary>
    public static string ReadToken(string path)
    {
        try
        {
            var token = SavedText.Decode(PrivateFile.ReadBytes(path, BytesMax)).Trim();
            return !Ascii.IsValid(token)
                ? throw new IOException("It contains characters that are not ASCII.")
                : token.Contains('\n', StringComparison.Ordinal)
                ? throw new IOException(
                    "It has several lines, as a node's list of tokens does. Use the file with the "
                    + "token itself, from gossip token create --out.")
                : token;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Failed("token-file",
                $"The token in {path} cannot be used: {e.Message}");
        }
    }

    public SocketsHttpHandler Handler()
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = TimeSpan.FromSeconds(5),
        };
        if (AuthorityFile is { } path)
        {
            var known = Authorities(path);
            handler.SslOptions = new()
            {
                CertificateChainPolicy = Chain(known),
                RemoteCertificateValidationCallback = (_, shown, _, errors) =>
                    errors == SslPolicyErrors.None || known.Any(own => IsSame(own, shown)),
            };
        }

        return handler;
    }

    private static bool IsSame(X509Certificate2 own, X509Certificate? shown) =>
        shown is not null
        && CryptographicOperations.FixedTimeEquals(own.RawData, shown.GetRawCertData());

    private static X509ChainPolicy Chain(X509Certificate2Collection known)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(known);
        return policy;
    }

    private static X509Certificate2Collection Authorities(string path)
    {
        try
        {
            var known = new X509Certificate2Collection();
            known.ImportFromPemFile(path);
            return known.Count > 0 ? known : throw new CryptographicException(
                "The file contains no certificate.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException)
        {
            throw CommandException.Usage(
                $"--ca {path} must be a file with certificates in PEM format. {e.Message}");
        }
    }
}
