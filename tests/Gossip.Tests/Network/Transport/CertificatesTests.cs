using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Platform;

namespace Gossip.Tests.Transport;

public sealed class CertificatesTests
{
    /// <summary>As Windows needs it; a certificate is disposed of when it is loaded anew.</summary>
    [Fact]
    public void A_certificate_that_is_loaded_anew_has_the_same_key()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var made = new CertificateRequest("CN=gossip", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue);
        var did = Certificates.DidOf(made);
        using var store = new KeyStore();
        var loaded = store.Import(made);
        Assert.NotNull(did);
        Assert.Equal(did, Certificates.DidOf(loaded));
        Assert.True(loaded.HasPrivateKey);
    }
}
