using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.AspNetCore.Tests.Api;

/// <summary>The classes of <c>gossip kv</c> in a topic that is trimmed.</summary>
[Slow]
public sealed class BuiltInEntitiesTests
{
    [Fact]
    public async Task They_resume_unasked_and_one_that_had_no_events_works_after_a_trim()
    {
        await using var nodes = new Cluster(new());
        var node = await nodes.StartAsync("owner", Sweeping);
        var (_, topic) = await node.Policies.CreateAsync("shop", new() { KeepBytes = 1 }, default);
        var counters = await new BuiltInEntities(node).GetAsync<KeyCounter>(topic, default);
        await counters.AskAsync<object>("visits", 1L, default);
        await Cluster.UntilAsync(
            async () => (await node.SubscriptionsAsync(topic, default)).Length == 3,
            () => "not all three hold the topic");
        await nodes.StopAsync(node);

        var entities = new BuiltInEntities(node = await nodes.StartAsync("owner", Sweeping));
        await entities.ResumeAsync(default);
        for (var i = 0; i < Header.FullClockEvery; i++)
        {
            await node.PublishAsync(topic, new byte[1], default);
        }

        await Cluster.UntilAsync(
            () => node.EntityTopicOf(topic).HasForgottenAsync(default), () => "not trimmed");
        var set = await (await entities.GetAsync<KeySet>(topic, default))
            .AskAsync<ObservedRemoveSet<string>>("tags", new KeySet.Change(["new"], []), default);
        Assert.Equal(["new"], set.Elements);
    }

    private static GossipOptions Sweeping(GossipOptions options)
    {
        var moment = TimeSpan.FromMilliseconds(200);
        return options with
        {
            Retention = new() { Grace = moment, SweepInterval = moment, EntitySettle = moment },
            Times = options.Times with { AcksTimeout = TimeSpan.FromMinutes(2) },
        };
    }
}
