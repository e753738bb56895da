using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.Manual;
using Gossip.Tests;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MQTTnet;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>The section Gossip:Mqtt of an application, with the examples of the guide.</summary>
[Slow]
public sealed class ConfigurationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_guides_application_answers_the_JSON_of_a_device()
    {
        var builder = CreateBuilder("KeepAliveMax=1 m");
        MqttPage.Register(builder);
        using var host = builder.Build();
        await host.StartAsync();
        using var pump = await RawClient.OpenAsync(AddressOf(host));
        await pump.SendAsync(new MqttConnectPacket { CleanSession = true });
        Assert.Equal(60, (await pump.ExpectAsync<MqttConnAckPacket>()).ServerKeepAlive);
        await pump.SubscribeAsync("commands/pump-7");

        await pump.SendAsync(
            RawClient.Publish("sensors/pump-7/temperature", """{"degrees":95}""", qos: 0));

        await pump.ExpectTextsAsync("stop");
        await host.StopAsync();
    }

    [Fact]
    public async Task The_section_supplies_TLS_and_the_code_checks_passwords()
    {
        var (path, keyPath) = (Path.Combine(_folder, "a.crt"), Path.Combine(_folder, "a.key"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await File.WriteAllTextAsync(path, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(keyPath, key.ExportPkcs8PrivateKeyPem());
        var builder = CreateBuilder(
            "Listen=mqtts://127.0.0.1:0", $"Certificate={path}", $"CertificateKey={keyPath}");
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"));
        builder.Services.AddSingleton<IDeviceRegistry>(new OnePassword());
        MqttPage.RegisterWithPasswords(builder);
        using var host = builder.Build();
        await host.StartAsync();

        Assert.True(await ConnectsAsync("right"));
        Assert.False(await ConnectsAsync("wrong"));
        await host.StopAsync();

        async Task<bool> ConnectsAsync(string password)
        {
            using var client = new MqttClientFactory().CreateMqttClient();
            var answer = await client.ConnectAsync(new MqttClientOptionsBuilder()
                .WithConnectionUri(AddressOf(host)).WithCredentials("pump-7", password)
                .WithTlsOptions(tls => tls.UseTls()
                    .WithCertificateValidationHandler(seen => certificate.Equals(seen.Certificate)))
                .Build());
            return answer.ResultCode == MqttClientConnectResultCode.Success;
        }
    }

    [Fact]
    public async Task The_guides_application_reads_the_files_of_Mosquitto()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "passwd"), AccessRig.LineOf("pump-7"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "acl"), "pattern write sensors/%u/#");
        var builder = CreateBuilder("ClientCertificate=name");
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"));
        MqttPage.RegisterWithFiles(builder, _folder);
        using var host = builder.Build();
        await host.StartAsync();
        using var pump = await RawClient.OpenAsync(AddressOf(host));

        await pump.SendAsync(AccessRig.Connect("a", "pump-7", "pump-7"));
        await pump.ExpectAsync<MqttConnAckPacket>();

        Assert.Equal(0, await pump.PublishAsync("sensors/pump-7/a", ""));
        Assert.Equal(0x87, await pump.PublishAsync("sensors/pump-8/a", ""));
        await host.StopAsync();
    }

    [Fact]
    public async Task Every_mistake_in_the_section_is_named()
    {
        var builder = CreateBuilder("Ack=local", "Keep=7", "PartitionBy=topic", "TlsVersion=1.3");
        MqttPage.Register(builder);

        Assert.Equal(
            [
                "Unknown setting 'Gossip:Mqtt:Ack'. Did you mean 'Gossip:Mqtt:Acks'?",
                "Gossip:Mqtt:Keep: expected a duration above 0; '7' needs a unit: ms, s, m, h or "
                + "d.",
                "Gossip:Mqtt:PartitionBy: expected name, client or none; found 'topic'.",
                "Gossip:Mqtt:TlsVersion is a setting of the gossip command and has no effect in an "
                + "application. Remove it.",
            ],
            (await RefusalOfAsync(builder)).Split('\n'));
    }

    [Theory]
    [InlineData("Certificate=a.crt", "must be set together")]
    [InlineData("Certificate=a.crt,CertificateKey=a.key", "cannot use the certificate a.crt")]
    public async Task An_unusable_certificate_fails_the_start(string settings, string expected)
    {
        var builder = CreateBuilder(settings.Split(','));
        builder.Services.AddGossip(builder.Configuration);
        builder.Services.AddGossipMqtt();

        Assert.Contains(expected, await RefusalOfAsync(builder), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_section_that_nothing_reads_names_the_call()
    {
        var builder = CreateBuilder();
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"));
        builder.Services.AddGossipMqtt(Brokers.Defaults);

        Assert.Contains("AddGossipMqtt()", await RefusalOfAsync(builder), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_with_options_from_code_refuses_a_section_that_it_would_ignore()
    {
        var builder = CreateBuilder();
        builder.Services.AddGossip(new GossipOptions
        {
            AllowInMemory = true,
            Listen = null,
            Discovery = new() { Multicast = MulticastMode.Off },
        });
        builder.Services.AddGossipMqtt((_, _) => Brokers.Defaults);
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());

        Assert.Contains("Gossip:Mqtt would be ignored", refusal.Message, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder CreateBuilder(params string[] mqtt)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(
        [
            "Gossip:Listen=none", "Gossip:DataDirectory=none", "Gossip:Discovery:Multicast=off",
            "Gossip:Mqtt:Listen=127.0.0.1:0", "Gossip:Mqtt:StartTimeout=100 ms",
            "Gossip:Mqtt:ConnectTimeout=5 m", .. mqtt.Select(setting => $"Gossip:Mqtt:{setting}"),
        ]);
        return builder;
    }

    private static Uri AddressOf(IHost host) =>
        host.Services.GetRequiredService<MqttListener>().Addresses[0];

    private static async Task<string> RefusalOfAsync(HostApplicationBuilder builder)
    {
        using var host = builder.Build();
        var error = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());
        Assert.Equal(GossipErrorCodes.OptionsInvalid, error.Code);
        return error.Message;
    }

    private sealed class OnePassword : IDeviceRegistry
    {
        public Task<bool> HasPasswordAsync(
            string name, ReadOnlyMemory<byte> password, CancellationToken cancellationToken) =>
            Task.FromResult(password.Span.SequenceEqual("right"u8));
    }
}
