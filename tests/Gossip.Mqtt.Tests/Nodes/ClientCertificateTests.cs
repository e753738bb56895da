using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class ClientCertificateTests
{
    private readonly X509Certificate2 _server = TestAuthority.Issue(null, "CN=localhost");
    private readonly X509Certificate2 _root = TestAuthority.CreateRoot("CN=Root");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Only_valid_certificates_of_the_authority_are_admitted(int address)
    {
        var plant = _root.Issue("CN=Plant", extension: TestAuthority.IsAuthority);
        var unlisted = _root.Issue("CN=Unlisted", extension: TestAuthority.IsAuthority);
        var outdated = _root.Issue("CN=Outdated", extension: TestAuthority.IsAuthority);
        var pump = _root.Issue("CN=pump");
        var revoked = plant.Issue("CN=pump");
        var forServers = new X509EnhancedKeyUsageExtension([new("1.3.6.1.5.5.7.3.1")], false);
        var forLists = new X509KeyUsageExtension(X509KeyUsageFlags.CrlSign, false);
        var forged = TestAuthority.CreateRoot("CN=Unlisted").Revoke();
        await using var rig = new AccessRig();
        await rig.StartAsync(OptionsOf(
            rig, _root.Revoke() + plant.Revoke(revoked) + outdated.Revoke(days: -1) + forged));
        (X509Certificate2[] Chain, string? Refusal)[] cases =
        [
            ([pump], null),
            ([plant.Issue("CN=pump"), plant], null),
            ([], "has sent no certificate"),
            ([TestAuthority.Issue(null, "CN=pump")], "is not from an authority"),
            ([TestAuthority.CreateRoot("CN=Root").Issue("CN=pump")], "Its certificate is "),
            ([pump.Issue("CN=admin"), pump], "Its certificate is "),
            ([_root.Issue("CN=pump", days: -1)], "has expired or is not valid yet"),
            ([_root.Issue("CN=pump", extension: forServers)], "is not meant for TLS clients"),
            ([_root.Issue("CN=pump", extension: forLists)], "is not meant for TLS clients"),
            ([_root.Issue("O=Nameless")], "has no usable name"),
            ([revoked, plant], "Its certificate is revoked"),
            ([unlisted.Issue("CN=pump"), unlisted], "has no list in"),
            ([outdated.Issue("CN=pump"), outdated], "issuer has expired"),
        ];

        foreach (var (chain, refusal) in cases)
        {
            var logged = rig.Logs.With(refusal ?? "").Length;
            using var device = new TlsDevice(_server, chain);
            var code = await device.ConnectAsync(rig.Listener.Addresses[address], "admin", "any");
            var log = string.Join('\n', rig.Logs.With("refused client").Prepend(refusal));
            Assert.True((code == 0) == (refusal is null), $"{chain.Length} certificates: {log}");
            Assert.True(refusal is null || rig.Logs.With(refusal).Length == logged + 1, log);
            if (refusal is null)
            {
                Assert.True(await device.MayPublishAsync("pump/a"));
                Assert.False(await device.MayPublishAsync("admin/a"));
            }
        }

        Assert.Contains(
            "CN=Outdated has expired", Assert.Single(rig.Listener.Status().Problems),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reload_closes_only_the_connections_whose_certificates_no_longer_count()
    {
        var second = TestAuthority.CreateRoot("CN=Second");
        var plant = _root.Issue("CN=Plant", extension: TestAuthority.IsAuthority);
        var stolen = _root.Issue("CN=a");
        await using var rig = new AccessRig();
        var secondPath = rig.Write("authorities/second.pem", second.ExportCertificatePem());
        await rig.StartAsync(OptionsOf(rig, _root.Revoke() + second.Revoke() + plant.Revoke()));
        var address = rig.Listener.Addresses[0];
        using TlsDevice a = new(_server, stolen), b = new(_server, second.Issue("CN=b")),
            c = new(_server, plant.Issue("CN=c"), plant), d = new(_server, _root.Issue("CN=d"));
        foreach (var device in new[] { a, b, c, d })
        {
            Assert.Equal(0, await device.ConnectAsync(address));
        }

        rig.Write("lists", _root.Revoke(stolen) + second.Revoke() + plant.Revoke());
        rig.Reload();
        Assert.IsType<MqttDisconnectPacket>(await a.ReadAsync());
        Assert.Equal(0x87, await a.ConnectAsync(address));
        Assert.True(await b.MayPublishAsync("b/a"));

        File.Delete(secondPath);
        rig.Reload();
        Assert.IsType<MqttDisconnectPacket>(await b.ReadAsync());
        Assert.True(await c.MayPublishAsync("c/a"));

        rig.Write("lists", _root.Revoke(plant) + plant.Revoke());
        rig.Reload();
        Assert.IsType<MqttDisconnectPacket>(await c.ReadAsync());
        Assert.True(await d.MayPublishAsync("d/a"));
    }

    [Fact]
    public async Task A_required_certificate_does_not_replace_the_password_or_the_origin()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(OptionsOf(rig, _root.Revoke()) with
        {
            Listen = ["wss://127.0.0.1:0?client-certificate=required", "wss://127.0.0.1:0"],
            PasswordFile = rig.Write("passwords", AccessRig.LineOf("ann")),
            Authenticate = (client, _) =>
                new(client.UserName == "bob" ? new MqttAccess("bob") : null),
        });
        var (required, named) = (rig.Listener.Addresses[0], rig.Listener.Addresses[1]);
        using var page = new TlsDevice(_server, _root.Issue("CN=pump"))
        {
            Origin = "https://wall.example",
        };
        using var stranger = new TlsDevice(_server);

        Assert.Equal(0x87, await stranger.ConnectAsync(required, "ann", "ann"));
        Assert.Equal(0x87, await stranger.ConnectAsync(required, "bob", "bob"));
        Assert.Equal(0x87, await page.ConnectAsync(named, "ann", "ann"));
        Assert.Equal(0x86, await page.ConnectAsync(required, "ann", "wrong"));
        Assert.Equal(0, await page.ConnectAsync(required, "ann", "ann"));
        Assert.True(await page.MayPublishAsync("ann/a"));
        Assert.False(await page.MayPublishAsync("pump/a"));
    }

    [Fact]
    public async Task A_required_certificate_alone_admits_a_client_and_closes_other_addresses()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(OptionsOf(rig, _root.Revoke()) with
        {
            Listen = ["127.0.0.1:0", "mqtts://127.0.0.1:0"],
            ClientCertificate = MqttClientCertificate.Required,
            AclFile = null,
        });
        using var device = new TlsDevice(_server, _root.Issue("CN=pump"));

        Assert.Equal(0, await device.ConnectAsync(rig.Listener.Addresses[1]));
        Assert.Equal(0x86, await rig.TryAsync("pump", "pump"));
    }

    [Fact]
    public async Task An_unusable_list_or_authority_is_named()
    {
        await using var rig = new AccessRig();
        var forged = TestAuthority.CreateRoot("CN=Root").Revoke();
        var damaged = $"# A comment\n{_root.Revoke().Remove(40, 8)}";

        AssertRefused("CN=Root did not sign", OptionsOf(rig, forged));
        AssertRefused("lists, line 2: The X509 CRL block", OptionsOf(rig, damaged));
        AssertRefused("has no revocation list", OptionsOf(rig, ""));
        AssertRefused("has no root certificate", OptionsOf(rig, _root.Revoke()) with
        {
            ClientAuthority = rig.Write("leaf", _root.Issue("CN=a").ExportCertificatePem()),
        });

        static void AssertRefused(string expected, MqttOptions options) => Assert.Contains(
            expected, Assert.Throws<GossipException>(() => new Access.AccessFiles(options)).Message,
            StringComparison.Ordinal);
    }

    private MqttOptions OptionsOf(AccessRig rig, string lists)
    {
        var pem = _root.ExportCertificatePem().ReplaceLineEndings("\r\n");
        var root = rig.Write("authorities/root.pem", $"\uFEFF{pem}");
        var tls = new SslServerAuthenticationOptions { ServerCertificate = _server };
        return Brokers.Defaults with
        {
            Listen = ["mqtts://127.0.0.1:0", "wss://127.0.0.1:0"],
            Tls = () => tls,
            ClientCertificate = MqttClientCertificate.Name,
            ClientAuthority = Path.GetDirectoryName(root),
            ClientRevocations = rig.Write("lists", lists),
            AclFile = rig.Write("acl", "pattern %u/#"),
        };
    }
}
