using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Platform;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Host.Output;
using Gossip.Mqtt.Access;

namespace Gossip.Host.Server;

/// <summary>
/// A listener's TLS certificate, with those of its issuers. New files replace it when reloaded.
/// While they are unusable, as in the middle of a renewal, the previous certificate stays in use.
/// </summary>
internal sealed partial class ApiCertificate
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string Ed25519 = "1.3.101.112";
    private const string Ed448 = "1.3.101.113";
    private const string RsaPss = "1.2.840.113549.1.1.10";

    private readonly Lock _reloading = new();
    private readonly string _path;
    private readonly string _keyPath;
    private readonly ILogger _logger;
    private readonly WatchedFiles<Loaded> _watched;

    private ApiCertificate(string path, string keyPath, string? issuers, ILogger logger)
    {
        (_path, _keyPath, _logger) = (path, keyPath, logger);
        var source = new FileSet(path, () => [path, keyPath, .. ListIssuerFiles(issuers)])
        {
            PrivatePath = keyPath,
            DescribeUnreadable = reason => Unusable(reason).Message,
        };
        try
        {
            _watched = new(source, Parse);
        }
        catch (AccessFileException e)
        {
            throw CommandException.Failed("tls-unusable", e.Message);
        }
    }

    /// <summary>The host names and addresses that the certificate in use is valid for.</summary>
    public IReadOnlySet<string> Names => _watched.Current.Names;

    /// <summary>Reads the configured PEM files. Returns null without TLS.</summary>
    /// <exception cref="CommandException">tls-unusable: with what to do.</exception>
    public static ApiCertificate? Load(
        string? path, string? keyPath, ILogger logger, string? issuers = null) =>
        path is null || keyPath is null ? null : new(path, keyPath, issuers, logger);

    /// <summary>Returns the first certificate of a file, with its key if that is given.</summary>
    /// <exception cref="CryptographicException">A server cannot use it.</exception>
    public static X509Certificate2 ReadOwn(string text, string? key)
    {
        using var own = X509Certificate2.CreateFromPem(text);
        if (own.GetKeyAlgorithm() is Ed25519 or Ed448 or RsaPss)
        {
            throw new CryptographicException(
                "Ed25519, Ed448 and RSA-PSS keys are not supported. Use RSA or ECDSA.");
        }

        if (!IsForServers(own))
        {
            throw new CryptographicException(
                "Its extended key usage does not include server authentication.");
        }

        return key is null ? new(own) : X509Certificate2.CreateFromPem(text, key);
    }

    /// <summary>Returns a function that makes the TLS options for each new connection.</summary>
    /// <exception cref="CommandException">tls-unusable: the system lacks the version.</exception>
    public Func<SslServerAuthenticationOptions> OptionsFor(TlsPolicy tls, bool isLoopback)
    {
        var protocols = isLoopback || tls.Limitation is null
            ? tls.ProtocolsFor(isLoopback)
            : throw CommandException.Failed("tls-unusable", tls.Limitation);
        return () => new()
        {
            ServerCertificateContext = _watched.Current.Context,
            EnabledSslProtocols = protocols,
            CipherSuitesPolicy = TlsPolicy.SuitesFor(protocols),
        };
    }

    /// <summary>
    /// Uses the files if they have changed. The previous certificate is not disposed, because
    /// handshakes may still use it.
    /// </summary>
    public void Reload()
    {
        using var scope = _reloading.EnterScope();
        var previousError = _watched.Error;
        if (_watched.Reload())
        {
            var expiry = _watched.Current.Context.TargetCertificate.NotAfter.ToUniversalTime();
            Log.Replaced(_logger, _path, expiry);
        }
        else if (_watched.Error is { } error && error != previousError)
        {
            Log.Kept(_logger, error);
        }
    }

    private static HashSet<string> NamesOf(X509Certificate2 certificate) => certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames()
            .Concat(names.EnumerateIPAddresses().Select(address => address.ToString())))
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<string> ListIssuerFiles(string? path) =>
        path is null ? [] : ClientTrust.ListAuthorityFiles(path);

    private static bool IsForServers(X509Certificate2 certificate) => certificate.Extensions
        .OfType<X509EnhancedKeyUsageExtension>()
        .All(usage => usage.EnhancedKeyUsages[ServerAuthentication] is not null);

    /// <summary>
    /// .NET ends a chain at the first root that this machine trusts. Devices that know only an
    /// older root also need the certificate with which that one has signed the newer root.
    /// </summary>
    private static SslStreamCertificateContext BuildChain(
        X509Certificate2 own, X509Certificate2Collection issuers)
    {
        var context = SslStreamCertificateContext.Create(own, issuers);
        var root = context.IntermediateCertificates.LastOrDefault(own).Issuer;
        return issuers.Any(issuer => issuer.Subject == root && issuer.Issuer != root)
            ? SslStreamCertificateContext.Create(
                own, issuers, offline: true, SslCertificateTrust.CreateForX509Collection(issuers))
            : context;
    }

    private Loaded Parse(IReadOnlyList<FileContent> files, Loaded? previous)
    {
        var text = files[0].ReadText();
        var key = files[1].ReadText();

        // .NET ignores an issuer's certificate that is cut off, and clients would then miss it.
        var isCutOff = text.AsSpan().Count("-----BEGIN") != text.AsSpan().Count("-----END");
        if (isCutOff && previous is not null)
        {
            throw Unusable("The certificate file is incomplete.");
        }

        try
        {
            var all = new X509Certificate2Collection();
            all.ImportFromPem(text);
            var own = KeyStore.ForTls(ReadOwn(text, key));
            var more = AuthorityCertificate.ReadAll(files.Skip(2)).Select(one => one.Certificate);
            return new(BuildChain(own, [.. all.Skip(1), .. more]), NamesOf(own));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException or NotSupportedException)
        {
            throw Unusable(e.Message);
        }
    }

    private AccessFileException Unusable(string reason) => new(
        $"The node cannot use the certificate {_path} with the private key {_keyPath}: "
        + $"{reason} Both must be PEM files, and the private key must be unencrypted "
        + "and readable only by you (0600)."
        + (File.Exists(_keyPath) ? "" : ExplainCreation()));

    /// <summary>The command would overwrite a key that exists.</summary>
    private string ExplainCreation() => " To create them, run: openssl req -x509 -newkey "
        + "ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 825 -subj /CN=gossip -addext "
        + "subjectAltName=DNS:NAME,IP:ADDRESS"
        + ShellCommand.Option("-keyout", _keyPath) + ShellCommand.Option("-out", _path);

    private sealed record Loaded(SslStreamCertificateContext Context, HashSet<string> Names);

    private static partial class Log
    {
        [LoggerMessage(612, LogLevel.Information,
            "The node now uses the certificate in {Path}, which expires at {Expiry:u}.")]
        public static partial void Replaced(ILogger logger, string path, DateTime expiry);

        [LoggerMessage(613, LogLevel.Warning,
            "The node keeps its previous certificate until the files are fixed. {Reason}")]
        public static partial void Kept(ILogger logger, string reason);
    }
}
