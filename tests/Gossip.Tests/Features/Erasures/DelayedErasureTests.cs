using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Erasing.Customers;

namespace Gossip.Tests.Erasing;

[Row("G57")]
public sealed class DelayedErasureTests
{
    [Fact]
    public async Task An_entry_with_several_schedules_is_erased_and_the_others_stay()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("shop", null);
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1) };
        await node.PublishManyAsync(Topic, ["ann-secret", "bob-secret", "eve-secret"], later);
        await node.PublishAsync(Topic, "ann-secret", later with { DelayKey = "other" });
        var topic = TopicRef.Public(Cluster.Topic);
        var schedules = CompanionTopics.SchedulesOf(topic.Id).Name;
        var batch = (await node.ReadAsync(schedules, 0, 1, default))[0].Entry.Id;

        await node.EraseAsync(batch, force: true);

        var waiting = await node.DelayedMessages.ListAsync(topic, null, 9, default);
        Assert.Equal("other", Assert.Single(waiting).Name);
        Assert.Empty((await node.ReadAsync(schedules, 0, 1, default))[0].Payloads);
    }
}
