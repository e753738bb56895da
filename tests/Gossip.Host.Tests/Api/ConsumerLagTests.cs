using System.Text;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>The lag in messages, and stuck streams, as operators see them.</summary>
[Slow]
public sealed class ConsumerLagTests
{
    [Theory]
    [InlineData("subscription")]
    [InlineData("group")]
    [InlineData("actor")]
    public async Task The_json_the_table_and_the_metrics_count_messages(string kind)
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishManyAsync("news", Enumerable.Repeat("a", 500));
        await (kind switch
        {
            "subscription" => rig.Node.SubscribeAsync(Cluster.Topic, "c"),
            "group" => rig.Node.Groups.ResetAsync("news", "c", StartAt.Beginning),
            _ => rig.Node.AttachAsync("news", "c", () => new Failing()),
        });
        var http = rig.Client();
        var metrics = "";

        await Cluster.UntilAsync(
            async () => (metrics = await http.GetStringAsync("/metrics")).Contains(
                $"gossip_{kind}_lag_messages{{topic=\"news\",{kind}=\"c\"}} 500\n"),
            () => metrics);

        Assert.Contains($"gossip_{kind}_lag_seconds{{", metrics);
        var json = JsonNode.Parse(await http.GetStringAsync($"/{kind}s"))![$"{kind}s"]![0]!;
        Assert.Equal((1, 500), ((int)json["lag"]!, (int)json["lagMessages"]!));
        Assert.NotNull(json["lagSeconds"]);
        var (_, table, _) = await InProcess.RunAsync(kind, "list", "--api", rig.Server.Address);
        Assert.Matches(@"MESSAGES +OLDEST.*\nnews .* 500 +\d+[sm]\n", table);
    }

    [Fact]
    public async Task A_client_that_stops_reading_degrades_the_node_until_it_disconnects()
    {
        var clock = new StallClock();
        await using var rig = await ApiRig.StartAsync(new(), nodeTime: clock);

        // This is more than the buffers of the connection hold.
        for (var i = 0; i < 100; i++)
        {
            await rig.Node.PublishAsync("news", new string('a', 200_000));
        }

        using (var client = await rig.ConnectAsync())
        {
            await client.SendAsync(Encoding.ASCII.GetBytes(
                "GET /topics/news/stream?after=0 HTTP/1.1\r\nHost: localhost\r\n\r\n"));
            var http = rig.Client();
            var ready = "";
            await Cluster.UntilAsync(
                async () => clock.SkipAndCheck(rig.Node) is not null
                    && (ready = await http.GetStringAsync("/readyz")).Contains("HTTP stream"),
                () => ready);
            Assert.Contains("\"degraded\"", ready);
        }

        await clock.UntilHealthyAsync(rig.Node);
    }

    private sealed class Failing : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            throw new IOException("The database is down.");
    }
}
