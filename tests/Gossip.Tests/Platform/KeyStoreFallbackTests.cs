using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Platform;

namespace Gossip.Tests.Platform;

/// <summary>A loader that fails stands in for Windows without a user profile.</summary>
public sealed class KeyStoreFallbackTests
{
    [Fact]
    public void Without_a_key_store_of_the_user_that_of_the_machine_is_used()
    {
        using var store = new KeyStore((file, flags) => flags == X509KeyStorageFlags.MachineKeySet
            ? X509CertificateLoader.LoadPkcs12(file, password: null)
            : throw new CryptographicException("The system cannot find the file specified."));

        Assert.True(store.Import(CreateCertificate()).HasPrivateKey);
    }

    [Fact]
    public void Without_any_key_store_the_error_says_how_to_load_the_profile()
    {
        using var store = new KeyStore((_, _) => throw new CryptographicException("Denied."));

        var failure = Assert.Throws<CryptographicException>(
            () => store.Import(CreateCertificate()));

        Assert.Matches("Denied.*WEBSITE_LOAD_USER_PROFILE", failure.Message);
    }

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        return new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }
}
