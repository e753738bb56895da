using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using MQTTnet;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class HostingTests
{
    [Fact]
    public async Task One_call_adds_a_listener_with_health_and_metrics_that_stops_with_the_host()
    {
        using var host = BuildHost();
        await host.StartAsync();
        var listener = host.Services.GetRequiredService<MqttListener>();
        using var client = await RawClient.OpenAsync(listener.Addresses[0]);
        await client.SendAsync(new MqttConnectPacket { CleanSession = true });

        Assert.NotEmpty((await client.ExpectAsync<MqttConnAckPacket>()).AssignedClientIdentifier);
        Assert.Equal(HealthStatus.Healthy, await CheckHealthAsync(host));
        Assert.Equal(1, MeasureConnections(host.Services.GetRequiredService<GossipNode>()));
        await host.StopAsync();
        await client.ExpectDisconnectAsync(0x8B);
    }

    [Fact]
    public async Task A_listener_that_has_stopped_with_its_node_is_unhealthy()
    {
        using var host = BuildHost();
        await host.StartAsync();

        await host.Services.GetRequiredService<GossipNode>().DisposeAsync();

        Assert.Equal(HealthStatus.Unhealthy, await CheckHealthAsync(host));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_client_library_publishes_over_tls_and_websockets()
    {
        using var certificate = CreateCertificate();
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Listen =
                ["127.0.0.1:0", "mqtts://127.0.0.1:0", "ws://127.0.0.1:0", "wss://127.0.0.1:0"],
            Tls = () => new() { ServerCertificate = certificate },
        });
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");

        foreach (var address in brokers[0].Addresses)
        {
            using var client = new MqttClientFactory().CreateMqttClient();
            await client.ConnectAsync(new MqttClientOptionsBuilder().WithConnectionUri(address)
                .WithTlsOptions(tls => tls.UseTls(address.Scheme is "mqtts" or "wss")
                    .WithCertificateValidationHandler(seen => certificate.Equals(seen.Certificate)))
                .Build());
            var text = address.Scheme.PadRight(200_000);
            await client.PublishStringAsync("a", text);
            await subscriber.ExpectTextsAsync(text);
        }
    }

    [Theory]
    [InlineData("https://listed.example", MqttClientConnectResultCode.Success)]
    [InlineData("https://other.example", MqttClientConnectResultCode.NotAuthorized)]
    public async Task Only_listed_web_pages_connect_anonymously(
        string origin, MqttClientConnectResultCode expected)
    {
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Listen = ["ws://127.0.0.1:0"],
            AllowedOrigins = ["https://listed.example"],
        });
        using var client = new MqttClientFactory().CreateMqttClient();

        var result = await client.ConnectAsync(new MqttClientOptionsBuilder()
            .WithWebSocketServer(socket => socket.WithUri($"{brokers[0].Addresses[0]}")
                .WithRequestHeaders(new Dictionary<string, string> { ["Origin"] = origin }))
            .Build());

        Assert.Equal(expected, result.ResultCode);
    }

    [Fact]
    public async Task An_occupied_port_fails_the_start()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var same = Brokers.Defaults with { Listen = brokers[0].Status().Addresses };

        var error = await Assert.ThrowsAsync<GossipException>(
            () => MqttListener.StartAsync(brokers.Cluster[0].Node, same));

        Assert.Equal(GossipErrorCodes.AddressUnusable, error.Code);
    }

    private static IHost BuildHost()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossipMqtt(Brokers.Defaults);
        builder.Services.AddGossip(new GossipOptions
        {
            AllowInMemory = true,
            Listen = null,
            Discovery = new() { Multicast = MulticastMode.Off },
        });
        return builder.Build();
    }

    private static async Task<HealthStatus> CheckHealthAsync(IHost host)
    {
        var health = host.Services.GetRequiredService<HealthCheckService>();
        var report = await health.CheckHealthAsync();
        return report.Entries["gossip-mqtt"].Status;
    }

    private static long MeasureConnections(GossipNode node)
    {
        var measured = 0L;
        using var collector = new MeterListener();
        collector.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == node && instrument.Name == "gossip.mqtt.connections")
            {
                collector.EnableMeasurementEvents(instrument);
            }
        };
        collector.SetMeasurementEventCallback<long>((_, value, _, _) => measured = value);
        collector.Start();
        collector.RecordObservableInstruments();
        return measured;
    }

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var created = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return X509CertificateLoader.LoadPkcs12(created.Export(X509ContentType.Pkcs12), null);
    }
}
