using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class UpkeepTests
{
    [Fact]
    public async Task A_listener_whose_topic_was_left_reports_that_instead_of_joining_again()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { Topic = "t" });
        var node = brokers.Cluster[0].Node;
        var client = await brokers.SubscriberAsync(0, "c", "a");
        await brokers.PublishAsync(0, "a", "running");
        await client.ExpectTextsAsync("running");

        await node.LeaveTopicAsync("t", force: true);

        await Brokers.UntilAsync(() => brokers[0].Status().Problems
            .Any(problem => problem.Contains("latest values", StringComparison.Ordinal)));
        await client.SendAsync(RawClient.Publish("a", "refused"));
        await client.ExpectDisconnectAsync(0x89);
        Assert.Null(node.Find(new("t")));
    }
}
