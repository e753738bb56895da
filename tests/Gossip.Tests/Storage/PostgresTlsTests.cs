using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

[Row("E1")]
[Slow]
public sealed class PostgresTlsTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_URL_with_require_and_a_root_certificate_refuses_another_server()
    {
        using var directory = new TestDirectory();
        var (own, other) = (CreatePair(), CreatePair());
        await File.WriteAllTextAsync(directory.File("own.crt"), own.Certificate);
        await File.WriteAllTextAsync(directory.File("other.crt"), other.Certificate);
        var port = await server.RestartWithTlsAsync(own.Certificate, own.Key);
        var log = new LoggedWarnings();
        await using var cluster = new Cluster(new MemoryNetwork()) { Logs = log };

        var refusal = await Assert.ThrowsAsync<GossipException>(() => StartAsync("other.crt"));
        Assert.Contains("SSL handshake", refusal.Message, StringComparison.Ordinal);

        await cluster.StopAsync(await StartAsync("own.crt"));
        Assert.Empty(log.With("is not verified"));

        // libpq would connect without a check.
        refusal = await Assert.ThrowsAsync<GossipException>(() => StartAsync("missing.crt"));
        Assert.Contains("is not verified", refusal.Message, StringComparison.Ordinal);
        File.Copy(directory.File("own.crt"), directory.File("missing.crt"));
        await Cluster.PublishAsync(await StartAsync("missing.crt"), "verified");

        Task<GossipNode> StartAsync(string root) => cluster.StartAsync("a", o => o with
        {
            Database = $"postgres://gossip@127.0.0.1:{port}/postgres?connect_timeout=120"
                + $"&sslmode=require&sslrootcert={Uri.EscapeDataString(directory.File(root))}",
        });
    }

    private static (string Certificate, string Key) CreatePair()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }
}
