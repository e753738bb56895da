using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Actors.Platform;

/// <summary>
/// TLS on Windows cannot use a private key that exists only in memory
/// (github.com/dotnet/runtime/issues/23749). Importing the certificate writes its key to the user's
/// key store, and .NET deletes it there when the certificate is disposed or finalized. Finalizers
/// do not run at exit, so this class disposes the certificates that remain.
/// </summary>
internal sealed class KeyStore : IDisposable
{
    private static readonly Lazy<KeyStore> OfProcess = new(() =>
    {
        var store = new KeyStore();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => store.Dispose();
        return store;
    });

    /// <summary>Weak, so that the key of a stopped node can be finalized before the exit.</summary>
    private readonly ConditionalWeakTable<X509Certificate2, object?> _imported = [];

    /// <summary>Takes ownership of a certificate, and returns one that TLS can use.</summary>
    public static X509Certificate2 ForTls(X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? OfProcess.Value.Import(certificate) : certificate;

    /// <summary>Disposes the certificate, and returns an imported copy.</summary>
    public X509Certificate2 Import(X509Certificate2 certificate)
    {
        using (certificate)
        {
            var exported = certificate.Export(X509ContentType.Pkcs12);
            var imported = X509CertificateLoader.LoadPkcs12(exported, password: null);
            CryptographicOperations.ZeroMemory(exported);
            _imported.Add(imported, null);
            return imported;
        }
    }

    public void Dispose()
    {
        foreach (var (certificate, _) in _imported)
        {
            certificate.Dispose();
        }
    }
}
