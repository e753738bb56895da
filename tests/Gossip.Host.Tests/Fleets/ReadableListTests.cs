using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Fleets;

/// <summary>The names, topics and columns that the commands list by default.</summary>
[Row("G29")]
[Slow]
public sealed class ReadableListTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new(onDisk: false);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_lists_of_a_hub_fit_100_columns_and_have_names_instead_of_keys()
    {
        var hub = await _cluster.StartHubAsync();
        await _cluster.EnrolAsync("oslo", hub);
        await using var served = await ServedNode.StartAsync(hub);
        await hub.Groups.JoinAsync(FleetTopics.Site("oslo"), "ledger");
        await served.RunAsync("publish site/oslo@hub --message later --delay 1h");
        await hub.SubscribeAsync(hub.HubTopics.Sites.Single(), "audit", null, default);
        string[] commands =
        [
            "topics", "topics --all", "peers", "fleet list", "group list", "subscription list",
            "group show site/oslo@hub ledger", "sync",
        ];

        foreach (var command in commands)
        {
            var output = await served.WaitForOutputAsync(command, "oslo");
            Assert.DoesNotMatch("did:key|[0-9a-f]{64}|.{101}", output);
            await served.WaitForOutputAsync($"{command} --wide", "did:key");
        }

        await served.WaitForOutputAsync("peers --wide", " oslo +did:key:");
        Assert.DoesNotMatch("did:key|.{101}", await served.WaitForOutputAsync("limits", "LIMIT"));
    }

    [Fact]
    public async Task Internal_topics_need_an_option_and_dead_letters_appear_with_the_first_one()
    {
        var node = await _cluster.StartAsync("a", o => o with { Listen = null });
        await using var served = await ServedNode.StartAsync(node);
        await node.Groups.JoinAsync<string>(
            "news", "mail", (_, _) => throw new IOException("No mail."), new() { MaxAttempts = 1 });
        await served.RunAsync("publish news --message later --delay 1h");
        await served.WaitForOutputAsync("topics --all", "^delayed messages of news ");
        await served.WaitForOutputAsync("topics --all", "^mail: dead letters of news ");

        var (_, output, note) = await served.RunAsync("topics");

        Assert.Matches("^TOPIC .*\nnews .*\n$", output);
        Assert.Contains("2 internal topics, add --all", note);
        Assert.Contains("\"name\":\"delayed/", (await served.RunAsync("topics --json")).Output);
        Assert.DoesNotContain("latest/values", (await served.RunAsync("subscription list")).Output);
        await served.WaitForOutputAsync("subscription list --all", "latest/values");

        await node.PublishAsync("news", "fails");
        await served.WaitForOutputAsync("topics", "^mail: dead letters of news +1 ");
    }

    [Fact]
    public async Task A_label_is_listed_only_while_it_means_the_owned_topic()
    {
        var node = await _cluster.StartAsync("a", o => o with { NodeName = "office" });
        await using var served = await ServedNode.StartAsync(node);
        await served.RunAsync("topics create plans");
        await served.WaitForOutputAsync("topics", "^plans .* office$");

        await served.RunAsync("topics join plans --public");

        await served.WaitForOutputAsync("topics", $"^plans .* -\nplans@{node.Did} .* office$");
    }

    [Fact]
    public async Task A_site_names_its_hub_and_claims_no_lag_of_zero_while_it_is_offline()
    {
        var hub = await _cluster.StartHubAsync("hub", o => o with { NodeName = null });
        await using var site = await ServedNode.StartAsync(await _cluster.EnrolAsync("oslo", hub));
        await site.WaitForOutputAsync("peers", "^connected .* hub$");
        var (code, output, note) = await site.RunAsync("fleet list");
        Assert.Equal((ExitCode.Done, ""), (code, output));
        Assert.Contains("On a site, gossip status", note);

        await _cluster.StopAsync(hub);

        await site.WaitForOutputAsync("topics", @"^site/oslo@hub( +\d+){3} +- ");
        await site.WaitForOutputAsync("peers", "^last error of hub: ");
    }

    [Fact]
    public void A_token_for_some_topics_learns_no_other_names()
    {
        TopicNameShape own = new("delayed/1", "delayed messages of news", "news");
        TopicNameShape foreign = new("delayed/2", "delayed messages of plans", "plans");
        var limit = new TopicLimit(topic => topic != "plans", filtersAnswer: true);

        var seen = limit.Filter(new NamesShape([own, foreign], [new("did:key:z1", "oslo")]));

        Assert.Equal([own], seen.Topics);
        Assert.Empty(seen.Nodes);
    }
}
