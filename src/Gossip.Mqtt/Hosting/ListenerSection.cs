using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Transport;

namespace Gossip.Mqtt.Hosting;

/// <summary>Makes a listener's options from the section of an application.</summary>
internal static class ListenerSection
{
    public static PackageSection<ListenerSettings> Create() => new(
        new() { Listen = [.. new MqttOptions().Listen.Select(at => ListenAddress.TryParse(at)!)] },
        ListenerKeys.All, ListenerKeys.OfCommandOnly);

    /// <exception cref="GossipException">options-invalid: the certificate is unusable.</exception>
    public static MqttOptions OptionsOf(ListenerSettings settings) => settings.ToOptions() with
    {
        Tls = settings.HasHalfOfCertificate()
            ? throw new GossipException(
                GossipErrorCodes.OptionsInvalid,
                "The MQTT settings Certificate and CertificateKey must be set together.")
            : settings.Certificate is { } path ? LoadTls(path, settings.CertificateKey!)
            : null,
    };

    private static Func<SslServerAuthenticationOptions> LoadTls(string path, string keyPath)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(path);
            var context = SslStreamCertificateContext.Create(
                LoadWithKey(path, keyPath), [.. chain.Skip(1)]);
            return () => new() { ServerCertificateContext = context };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new GossipException(
                GossipErrorCodes.OptionsInvalid,
                $"The MQTT listener cannot use the certificate {path} with the private key "
                + $"{keyPath}. Both must be PEM files, and the key must be unencrypted. "
                + e.Message,
                e);
        }
    }

    /// <summary>TLS on Windows cannot use a key that was read from PEM until it is imported.
    /// </summary>
    public static X509Certificate2 LoadWithKey(string path, string keyPath)
    {
        using var read = X509Certificate2.CreateFromPemFile(path, keyPath);
        return X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null);
    }
}
