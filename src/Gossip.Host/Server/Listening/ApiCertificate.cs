using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Platform;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>Loads the API's TLS certificate, followed by those of its issuers.</summary>
internal static class ApiCertificate
{
    private const int BytesMax = 256 * 1024;

    /// <summary>Reads the configured PEM files; the collection is empty without TLS.</summary>
    /// <exception cref="CommandException">tls-unusable: with what to do.</exception>
    public static X509Certificate2Collection Load(ApiSettings settings)
    {
        if (settings is not { Certificate: { } path, CertificateKey: { } keyPath })
        {
            return [];
        }

        try
        {
            var pem = File.ReadAllText(path);
            var all = new X509Certificate2Collection();
            all.ImportFromPem(pem);
            all[0] = KeyStore.ForTls(
                X509Certificate2.CreateFromPem(pem, PrivateFile.Read(keyPath, BytesMax)));
            return all;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException)
        {
            throw CommandException.Failed("tls-unusable",
                $"The API cannot use the certificate {path} with the private key {keyPath}: "
                + $"{e.Message} Both must be PEM files, and the private key must be unencrypted "
                + "and readable only by you (0600). To create them, run: openssl req -x509 -newkey "
                + "ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 825 -subj /CN=gossip -addext "
                + "subjectAltName=DNS:NAME,IP:ADDRESS"
                + ShellCommand.Option("-keyout", keyPath) + ShellCommand.Option("-out", path));
        }
    }
}
