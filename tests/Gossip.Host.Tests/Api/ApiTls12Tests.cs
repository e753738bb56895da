using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Gossip.Actors;
using Gossip.Host.Client;
using Gossip.Host.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

[UnsupportedOSPlatform("windows")]
public sealed class ApiTls12Tests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-tls12-").FullName;

    [Fact]
    public async Task With_the_setting_the_API_takes_TLS_1_2_but_only_with_AEAD()
    {
        var http = GuardedNode.Settings(_folder);
        var options =
            new GossipOptions { Listen = null, TlsVersion = TlsVersion.Any, AllowInMemory = true };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        await using var server = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0") { Http = http }, NullLoggerFactory.Instance,
            TimeProvider.System, default);

        Assert.NotEmpty(await GetAsync(null));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(new(
        [
            TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
            TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        ])));

        async Task<string> GetAsync(CipherSuitesPolicy? suites)
        {
            var handler = new ApiEndpoint(server.Address, null, http.Certificate).Handler();
            handler.ConnectTimeout = GossipProcess.Deadline;
            handler.SslOptions.EnabledSslProtocols = SslProtocols.Tls12;
            handler.SslOptions.CipherSuitesPolicy = suites;
            using var client = new HttpClient(handler);
            return await client.GetStringAsync($"{server.Address}/healthz");
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
