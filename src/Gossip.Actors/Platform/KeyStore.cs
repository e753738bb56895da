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
/// <param name="load">Imports a PKCS #12 file into the key store that the flags select.</param>
internal sealed class KeyStore(Func<byte[], X509KeyStorageFlags, X509Certificate2> load)
    : IDisposable
{
    private static readonly Lazy<KeyStore> OfProcess = new(() =>
    {
        var store = new KeyStore();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => store.Dispose();
        return store;
    });

    /// <summary>Weak, so that the key of a stopped node can be finalized before the exit.</summary>
    private readonly ConditionalWeakTable<X509Certificate2, object?> _imported = [];

    public KeyStore()
        : this((file, flags) => X509CertificateLoader.LoadPkcs12(file, password: null, flags))
    {
    }

    /// <summary>Takes ownership of a certificate, and returns one that TLS can use.</summary>
    public static X509Certificate2 ForTls(X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? OfProcess.Value.Import(certificate) : certificate;

    /// <summary>Disposes the certificate, and returns an imported copy.</summary>
    public X509Certificate2 Import(X509Certificate2 certificate)
    {
        using (certificate)
        {
            var exported = certificate.Export(X509ContentType.Pkcs12);
            try
            {
                var imported = Load(exported);
                _imported.Add(imported, null);
                return imported;
            }
            finally
            {
                CryptographicOperations.ZeroMemory(exported);
            }
        }
    }

    public void Dispose()
    {
        foreach (var (certificate, _) in _imported)
        {
            certificate.Dispose();
        }
    }

    /// <summary>
    /// A process without a user profile, as under IIS or Azure App Service, has no user's key store
    /// (github.com/dotnet/runtime/issues/59329), and uses that of the machine instead.
    /// </summary>
    private X509Certificate2 Load(byte[] file)
    {
        try
        {
            return load(file, X509KeyStorageFlags.DefaultKeySet);
        }
        catch (CryptographicException)
        {
            return LoadForMachine(file);
        }
    }

    private X509Certificate2 LoadForMachine(byte[] file)
    {
        try
        {
            return load(file, X509KeyStorageFlags.MachineKeySet);
        }
        catch (CryptographicException e)
        {
            throw new CryptographicException(
                "The private key for TLS cannot be written to the key store of the user or of the "
                + $"machine ({e.Message}). Load the user profile: turn on Load User Profile for "
                + "the application pool in IIS, or set WEBSITE_LOAD_USER_PROFILE=1 in Azure App "
                + "Service.",
                e);
        }
    }
}
