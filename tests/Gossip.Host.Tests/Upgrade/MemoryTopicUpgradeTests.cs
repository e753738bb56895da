using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs the memory topics of a fleet with a site of the last release.</summary>
[Slow]
[Row("G38")]
public sealed class MemoryTopicUpgradeTests
{
    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task A_site_gets_the_memory_topics_before_and_after_its_upgrade(string release)
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync("hub", options => options with
        {
            Fleet = new() { SiteMemoryTopics = true },
            Retention = options.Retention with { MemoryKeep = TimeSpan.FromHours(1) },
        });
        var data = cluster.DirectoryOf("site");
        var hocon = $"gossip {{ preset = site, bootstrap = [\"{hub.Address}\"], "
            + $"join-offers-from = [\"{hub.Did}\"] }}";

        // The site counts the time that the messages have already spent on the hub.
        hocon += "\ngossip.retention.memory-keep = 1 h";
        using var old = await RunningBuild.StartAsync(release, data, hocon: hocon);
        await hub.Fleet.AddAsync("oslo", [old.Did]);
        await hub.PublishAsync("memory:fleet@hub", "price");
        await hub.PublishAsync("memory:site/oslo@hub", "blink");
        await ExpectAsync(old, TopicName.Of("memory:fleet", hub.Did), "price");
        await ExpectAsync(old, TopicName.Of("memory:site/oslo", hub.Did), "blink");

        var counters = (await old.GetAsync("/status"))["counters"]!.AsObject();
        Assert.DoesNotContain(counters, counter =>
            counter.Key.StartsWith("refused.", StringComparison.Ordinal)
            && (long)counter.Value! > 0);
        await old.StopAsync();

        using var upgraded = await RunningBuild.StartAsync(Builds.Current, data, hocon: hocon);
        await ExpectAsync(upgraded, TopicName.Of("memory:fleet", hub.Did), "price");
        await ExpectAsync(upgraded, TopicName.Of("memory:site/oslo", hub.Did), "blink");
    }

    private static async Task ExpectAsync(RunningBuild site, TopicName topic, string message)
    {
        await site.UntilAsync($"the join of {topic}", async () =>
            (await site.GetAsync("/topics"))["topics"]!.AsArray()
                .Any(joined => (string?)joined!["name"] == topic.Value));
        await site.ExpectAsync(topic.Value, [message]);
    }
}
