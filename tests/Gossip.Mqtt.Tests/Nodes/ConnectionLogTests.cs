using Gossip.Tests.Nodes;
using Gossip.Tests;
using Microsoft.Extensions.Logging;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Row("G37")]
[Slow]
public sealed class ConnectionLogTests
{
    private static readonly MqttOptions Options = Brokers.Defaults with
    {
        Authenticate = (client, _) =>
            new(client.ClientId is "bad-1" or "bad-2" ? null : new MqttAccess("alice")),
    };

    [Fact]
    public async Task Every_connect_disconnect_and_refusal_is_logged_with_its_reason()
    {
        using var log = new LoggedWarnings { Level = LogLevel.Information };

        await RunClientsAsync(Options with { LogConnections = true }, log);

        const string At = @" at 127\.0\.0\.1:\d+ ";
        string[] expected =
        [
            $"alice/a%0Ab{At}has connected, with a new session",
            $@"alice/a%0Ab{At}has disconnected \(disconnect\)",
            $"alice/a%0Ab{At}has connected, with a resumed session",
            $@"alice/a%0Ab{At}has disconnected \(session-taken-over\)",
            $"alice/a%0Ab{At}has connected, with a resumed session",
            $@"alice/a%0Ab{At}has disconnected \(connection-lost\)",
            $@"refused client bad-1{At}\(bad-credentials\)",
            $@"refused client bad-2{At}\(bad-credentials\)",
        ];
        var lines = log.With(" at 127.0.0.1:");
        Assert.Equal(expected.Length, lines.Length);
        Assert.All(expected.Zip(lines), pair => Assert.Matches(pair.First, pair.Second));
    }

    [Fact]
    public async Task By_default_only_the_first_refusal_of_a_kind_is_logged()
    {
        using var log = new LoggedWarnings { Level = LogLevel.Information };

        await RunClientsAsync(Options, log);

        var line = Assert.Single(log.With(" at 127.0.0.1:"));
        Assert.Contains("bad-1", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mqtts", "Its TLS handshake has failed")]
    [InlineData("ws", "It has not asked for a WebSocket")]
    [InlineData("mqtt", "It uses TLS at an address without TLS")]
    public async Task A_client_at_the_wrong_port_is_logged(string scheme, string reason)
    {
        using var log = new LoggedWarnings();
        using var certificate = TestAuthority.Issue(null, "CN=localhost");
        var options = Options with
        {
            Listen = [$"{scheme}://127.0.0.1:0"],
            Tls = () => new() { ServerCertificate = certificate },
        };
        await using var brokers = await Brokers.StartAsync(1, options, logs: log);
        (await brokers.OpenAsync(0)).Dispose();

        using (var client = await brokers.OpenAsync(0))
        {
            byte[] tlsHello = [0x16, 3, 1, 2, 0];
            await (scheme == "mqtt"
                ? client.SendBytesAsync(tlsHello)
                : client.SendAsync(new MqttConnectPacket { ClientId = "a" }));
        }

        await Brokers.UntilAsync(() => log.With(reason).Length > 0);
        Assert.Equal(1, brokers[0].Status().Refusals.Values.Sum());
    }

    private static async Task RunClientsAsync(MqttOptions options, LoggedWarnings log)
    {
        await using var brokers = await Brokers.StartAsync(1, options, logs: log);
        await (await brokers.ConnectAsync(0, "a\nb")).DisconnectAsync();
        await brokers.ConnectAsync(0, "a\nb");
        (await brokers.ConnectAsync(0, "a\nb")).Reset();
        await Brokers.UntilAsync(() => brokers[0].Status().Connections == 0);
        await brokers.ConnectAsync(0, "bad-1");
        await brokers.ConnectAsync(0, "bad-2");
    }
}
