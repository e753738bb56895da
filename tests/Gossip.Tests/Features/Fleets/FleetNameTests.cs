using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Fleets;

/// <summary>The names in which the word <c>hub</c> stands for the owner.</summary>
[Row("G29")]
[Slow]
public sealed class FleetNameTests
{
    [Fact]
    public async Task An_application_starts_before_it_is_added_and_then_works_without_a_restart()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        await hub.PublishAsync(FleetTopics.Common, "prices");
        var builder = new HostApplicationBuilder(
            new HostApplicationBuilderSettings { DisableDefaults = true });
        var options = FleetNodes.SiteOptions(hub);
        builder.Services
            .AddGossip(options with
            {
                Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(1) },
            })
            .WithConsumerGroup<Confirmation, string>(FleetTopics.Common, "tills");
        using var host = builder.Build();
        await host.StartAsync();
        var site = host.Services.GetRequiredService<GossipNode>();
        var reading = site.ReadTextsAsync(FleetTopics.Common, 1);

        var early = await Assert.ThrowsAsync<GossipException>(
            () => site.PublishAsync(FleetTopics.OwnSite, "sale"));
        Assert.Equal("policy-missing", early.Code);
        Assert.EndsWith($"fleet add NAME {site.Did}", Assert.Single(site.TopicWarnings()));
        Assert.Equal(
            [$"The node is waiting for the topic '{FleetTopics.Common}' of its hub."],
            await site.Idle.FindWorkAsync(default));
        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await site.WaitUntilIdleAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["prices"], await reading);
        Assert.Equal(["got prices"], await hub.ReadTextsAsync(FleetTopics.Site("oslo"), 1));
        Assert.DoesNotContain(
            site.Status().Problems, problem => problem.Code == NodeProblemCodes.SiteNotAdded);
        Assert.Empty(await site.Fleet.ListAsync());
        await host.StopAsync();
    }

    [Fact]
    public async Task A_name_never_means_a_public_topic_or_that_of_another_owner()
    {
        await using var cluster = new Cluster();
        var hub = await cluster.StartHubAsync();
        var other = await cluster.StartAsync("other", null);
        var foreign = await other.Policies.CreateAsync("site/oslo", new());
        await hub.PublishAsync("site/oslo", "public");
        await hub.JoinAsync(foreign);
        await hub.Fleet.AddAsync("bergen", [FleetNodes.NewDid()]);

        foreach (var topic in new[] { FleetTopics.Site("oslo"), FleetTopics.OwnSite })
        {
            var e = await Assert.ThrowsAsync<GossipException>(() => hub.PublishAsync(topic, "x"));
            Assert.Equal("topic-unknown", e.Code);
        }

        Assert.False(hub.PatternOf(FleetTopics.AllSites)!.Matches(foreign.Name));
        Assert.Null(FleetTopics.SiteOf("site/oslo"));
    }

    private sealed class Confirmation(IGossipPublisher publisher) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            publisher.PublishAsync(
                FleetTopics.OwnSite, $"got {message.Value}", null, cancellationToken);
    }
}
