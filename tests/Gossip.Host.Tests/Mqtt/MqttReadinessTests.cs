using System.Net;
using Gossip.Actors;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Mqtt;

[Slow]
public sealed class MqttReadinessTests
{
    [Theory]
    [InlineData(MqttAcks.Available, "ready")]
    [InlineData(MqttAcks.Always, "degraded")]
    public async Task Readiness_waits_for_the_listener_and_shows_its_problems(
        MqttAcks acks, string state)
    {
        var logs = NullLoggerFactory.Instance;
        var time = TimeProvider.System;
        var options = new GossipOptions
        {
            Network = "test",
            Listen = null,
            Cluster = false,
            AllowInMemory = true,
        };
        var settings = new Settings(options, "127.0.0.1:0")
        {
            Mqtt = new() { Listen = [new("mqtt", new(IPAddress.Loopback, 0))], Acks = acks },
        };
        await using var node = await GossipNode.StartAsync(options, logs, time, default);
        await using var api = await ApiServer.StartAsync(node, settings, logs, time, default);
        using var client = new HttpClient { BaseAddress = new(api.Address) };

        using var early = await client.GetAsync("/readyz");
        await using var mqtt =
            await MqttServer.StartAsync(node, settings, api, logs, time, default);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, early.StatusCode);
        Assert.Contains(state, await client.GetStringAsync("/readyz"), StringComparison.Ordinal);
    }
}
