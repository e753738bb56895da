using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>A node connects wherever the application's data source can.</summary>
[Row("G50")]
[Slow]
public sealed class DataSourceTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_source_works_with_an_asynchronous_password_a_root_and_several_hosts()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256);
        var now = TimeProvider.System.GetUtcNow();
        using var root = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var port = await server.RestartWithTlsAsync(
            root.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        var database = $"Host={IPAddress.Loopback};Port={port};Database=postgres;Username=gossip;"
            + "Timeout=120;Command Timeout=120;No Reset On Close=true";

        var withToken = new NpgsqlDataSourceBuilder(database).UsePasswordProvider(
            _ => throw new NotSupportedException(), (_, _) => ValueTask.FromResult("token"));
        await UseAsync(withToken.Build());

        var withRoot = new NpgsqlDataSourceBuilder($"{database};SSL Mode=VerifyCA");
        await UseAsync(withRoot.UseRootCertificate(root).Build());

        // Nothing listens at the first host, and the application itself prefers a standby.
        var hosts = $"{database};Host={Ports.FindAddress()},{IPAddress.Loopback}:{port}";
        await using var several = new NpgsqlDataSourceBuilder(hosts).BuildMultiHost();
        await UseAsync(several.WithTargetSession(TargetSessionAttributes.PreferStandby));
    }

    /// <summary>Afterwards, no session of the pool may have the node's locks or settings.</summary>
    private static async Task UseAsync(NpgsqlDataSource source)
    {
        await using (source)
        {
            await using var shop = new Instances(source.ConnectionString);
            var network = $"n{source.GetHashCode()}";
            var node = await shop.StartAsync(
                options => options with { SharedDatabase = null, Network = network },
                new() { SharedDatabase = source });
            await node.PublishAsync(Topic, new Order(1));
            Assert.Equal([1], await ReadAsync(node, 1));
            await node.DisposeAsync();

            await using var count = source.CreateCommand(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'gossip-%'");
            await Cluster.UntilAsync(
                async () => await count.ExecuteScalarAsync() is 0L,
                () => "A session of the node remains.");
        }
    }
}
