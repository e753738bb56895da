using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Host.Server;
using Gossip.Samples.Actors;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>The metrics of topics and consumers, and the limit on their series.</summary>
[Row("F3")]
[Slow]
public sealed class ConsumerMetricsTests
{
    [Fact]
    public async Task The_largest_topics_and_the_worst_consumers_are_shown_and_the_rest_counted()
    {
        var options = new GossipOptions
        {
            AllowInMemory = true,
            Listen = "127.0.0.1:0",
            Topics = [new("empty"), new("small"), new("large")],
            Sizes = new() { MetricSeriesMax = 1 },
        };
        var warnings = new LoggedWarnings();
        await using var node = await GossipNode.StartAsync(options, warnings, TimeProvider.System);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default);
        var workers = new List<IAsyncDisposable>();
        foreach (var topic in options.Topics)
        {
            await node.AttachAsync(topic.Name, "taster", () => new Taster(), default);
            workers.Add(await node.Groups.JoinAsync(topic.Name.Value, "billing"));

            // The node would otherwise join it at a moment that depends on the machine's speed.
            await node.JoinAsync(new GroupId(topic.Id, "billing").DeadLetterTopic(false));
        }

        await node.PublishAsync("small", "first");
        foreach (var text in new[] { "first", "poison", new string('x', 1000), "last" })
        {
            await node.PublishAsync("large", text);
        }

        foreach (var topic in new TopicName[] { new("small"), new("large") })
        {
            await (await node.SubscribeAsync(topic, "mail")).AcknowledgeAsync(1, default);
        }

        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors().Any(actor => actor.State == TopicActorState.Parked)
                && node.Groups.List().Sum(group => group.Lag) == 5),
            () => "no actor is parked, or the groups have no lag");
        using var client = new HttpClient();
        await client.GetStringAsync($"{api.Address}/metrics");
        var lines = (await client.GetStringAsync($"{api.Address}/metrics")).Split('\n');

        var bytes = (await node.TopicsAsync()).Max(topic => topic.Statistics.Bytes);
        Assert.InRange(bytes, 1000, 5000);
        string[] expected =
        [
            "gossip_actor_lag{topic=\"large\",actor=\"taster\"} 3",
            "gossip_actor_parked{topic=\"large\",actor=\"taster\"} 1",
            "gossip_actors_parked 1",
            "gossip_group_lag{topic=\"large\",group=\"billing\"} 4",
            "gossip_series_omitted{kind=\"actor\"} 2",
            "gossip_series_omitted{kind=\"group\"} 2",
            "gossip_series_omitted{kind=\"latest-topic\"} 0",
            "gossip_series_omitted{kind=\"problem\"} 0",
            "gossip_series_omitted{kind=\"site\"} 0",
            "gossip_series_omitted{kind=\"subscription\"} 1",
            "gossip_series_omitted{kind=\"topic\"} 5",
            "gossip_subscription_lag{topic=\"large\",subscription=\"mail\"} 3",
            $"gossip_topic_bytes{{topic=\"large\"}} {bytes}",
            "gossip_topic_entries{topic=\"large\"} 4",
        ];
        var names = expected.Select(NameOf).ToHashSet();
        Assert.Equal(
            expected,
            lines.Where(line => names.Contains(NameOf(line))).Order(StringComparer.Ordinal));
        Assert.Equal(4, warnings.With("metric-series-max").Length);
        foreach (var worker in workers)
        {
            await worker.DisposeAsync();
        }

        static string NameOf(string line) => line.Split(' ', '{')[0];
    }
}
