using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Host.Server;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>A parked actor and the lag of consumers show where operators look.</summary>
[Row("G1")]
[Slow]
public sealed class ConsumerHealthTests
{
    [Fact]
    public async Task Readiness_status_and_metrics_show_a_parked_actor_and_the_lag_of_consumers()
    {
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        var (logs, time, stop) = (NullLoggerFactory.Instance, TimeProvider.System, deadline.Token);
        var options = new GossipOptions { Listen = null, Cluster = false, AllowInMemory = true };
        await using var node = await GossipNode.StartAsync(options, logs, time, stop);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), logs, time, stop);
        using var client = new HttpClient { BaseAddress = new(api.Address) };
        await node.AttachAsync("news", "picky", () => new Picky(), null, stop);
        var subscription = await node.SubscribeAsync(new TopicName("news"), "billing", stop);
        await node.PublishAsync("news", "poison", null, stop);
        await node.PublishAsync("news", "two", null, stop);
        var last = await node.PublishAsync("news", "three", null, stop);
        await subscription.AcknowledgeAsync(1, stop);
        await Assert.ThrowsAsync<GossipException>(
            () => node.WaitForActorAsync("picky", last, stop));

        await ShowsAsync(
            "/readyz", "\"degraded\"", "is parked at position 1 and will try again.");
        await ShowsAsync("/status", "\"state\":\"parked\"", "\"name\":\"billing\"");
        await ShowsAsync(
            "/metrics",
            "gossip_actors_parked 1",
            "gossip_actor_parked{topic=\"news\",actor=\"picky\"} 1",
            "gossip_actor_lag{topic=\"news\",actor=\"picky\"} 3",
            "gossip_subscription_lag{topic=\"news\",subscription=\"billing\"} 2");

        await node.ResumeActorAsync(new("news"), "picky", skip: true, stop);
        await node.WaitForActorAsync("picky", last, stop);
        await ShowsAsync("/readyz", "\"ready\"");
        await ShowsAsync("/metrics", "gossip_actor_skipped{topic=\"news\",actor=\"picky\"} 1");

        // The subscriptions are left out of an answer while the store is slow.
        async Task ShowsAsync(string path, params string[] parts)
        {
            var text = "";
            while (!parts.All(text.Contains))
            {
                Assert.False(stop.IsCancellationRequested, text);
                text = await client.GetStringAsync(path, CancellationToken.None);
                await Task.Delay(TimeSpan.FromMilliseconds(10), time, CancellationToken.None);
            }
        }
    }

    private sealed class Picky : TopicActor<string>
    {
        public Picky() => Stateless();

        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            message == "poison" ? throw new FormatException() : Task.CompletedTask;
    }
}
