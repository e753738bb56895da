using System.Net;
using System.Net.Sockets;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Host.Tests.Dashboard;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Host.Tests.Problems;

/// <summary>The health check, /readyz, gossip status and the dashboard agree.</summary>
[Slow]
[Row("G33")]
public sealed class ProblemDisplayTests(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task A_delayed_message_that_cannot_be_published_is_shown()
    {
        var clock = new ShiftedClock();
        await using var app = await ServedApplication.StartAsync(services =>
        {
            clock.AddTo(services);
            services.AddGossip(ServedApplication.Options);
        });
        var page = await browser.OpenAsync(app.Api);
        var reminder = new PublishOptions { MessageId = "late", Delay = TimeSpan.FromHours(1) };
        await app.Node.PublishAsync("news", "refused", reminder);
        await app.Node.PublishAsync("news", "took the id", reminder with { Delay = null });

        clock.Skip(TimeSpan.FromHours(2));

        await app.ExpectShownAsync(page, "gossip delayed cancel news late");
        await app.Node.CancelDelayedAsync("news", "late");
        await app.ExpectClearedAsync(page, "delayed messages that");
    }

    [BrowserFact]
    public async Task An_incomplete_latest_value_topic_is_shown()
    {
        await using var app = await StartAsync();
        var page = await browser.OpenAsync(app.Api);
        await app.Node.PublishAsync("news", "destroyed");
        await app.Node.PurgeTopicAsync("news", force: true);
        var values = await app.Node.OpenLatestAsync<string>("news");

        await values.PutAsync("k", "v");

        await app.ExpectShownAsync(page, "is incomplete");
        await values.SnapshotAsync(acceptGap: true);
        await app.ExpectClearedAsync(page, "is incomplete");
    }

    [BrowserFact]
    public async Task A_failed_event_of_an_entity_is_shown()
    {
        await using var app = await ServedApplication.StartAsync(services => services.AddGossip(
            ServedApplication.Options with { Entities = new() { Verify = true } }));
        var page = await browser.OpenAsync(app.Api);
        var impure = await app.Node.AttachEntitiesAsync(new("news"), new Impure(), default);

        await impure.AskAsync<int>("a", new Mark(), default);

        await app.ExpectShownAsync(page, "pure function");
    }

    [BrowserFact]
    public async Task A_port_that_is_taken_is_shown()
    {
        using var other = new TcpListener(IPAddress.Loopback, Ports.Find(1)[0]);
        other.Start();
        var address = $"{other.LocalEndpoint}";
        await using var app = await ServedApplication.StartInActorSystemAsync(
            ServedApplication.Options with { Listen = address });
        var page = await browser.OpenAsync(app.Api);

        await app.ExpectShownAsync(page, "in use");
        other.Stop();
        await app.ExpectClearedAsync(page, "in use");
    }

    [BrowserFact]
    public async Task An_MQTT_listener_that_cannot_use_its_sessions_is_shown()
    {
        var mqtt = new MqttOptions { Listen = [new("mqtt://127.0.0.1:0")] };
        await using var app = await ServedApplication.StartAsync(
            services => services.AddGossipMqtt(mqtt).AddGossip(ServedApplication.Options));
        var page = await browser.OpenAsync(app.Api);

        await app.Node.LeaveTopicAsync(mqtt.ClientsTopic, force: true);

        await app.ExpectShownAsync(page, "The MQTT listener failed to", "gossip-mqtt");
        Assert.Equal(HealthStatus.Healthy, (await app.CheckAsync("gossip")).Status);
    }

    private static Task<ServedApplication> StartAsync() =>
        ServedApplication.StartAsync(services => services.AddGossip(ServedApplication.Options));

    [EventName("mark")]
    private sealed record Mark;

    private sealed class Impure : ReplicatedEntity<Mark, Mark, int>
    {
        private int _calls;

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Mark command) => Store(command);

        protected internal override int Apply(int state, Mark change, EventContext context) =>
            ++_calls;
    }
}
