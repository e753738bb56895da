using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>Who takes part in a backplane, and which settings it refuses.</summary>
[Row("G40")]
[Slow]
public sealed class BackplaneAccessTests
{
    /// <summary>
    /// The stranger is connected to an instance, and to a member that only replicates the topic.
    /// As a site, it is a peer that follows the offers of that instance.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connected_node_that_is_no_member_neither_reads_nor_writes(bool isSite)
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with { Topics = [Cluster.Topic] },
        };
        var a = await rig.StartAsync("a");
        var relay = await rig.StartNodeAsync("relay");
        await relay.JoinAsync(new TopicName(BackplaneRig.Topic));
        var node = await rig.Cluster.StartAsync(
            "stranger",
            options => options with
            {
                MemberSecretFile = rig.Cluster.DirectoryOf("other.secret"),
                JoinOffersFrom = isSite ? [a.Node.Did] : [],
            },
            a.Node,
            relay);
        var stranger = await rig.StartAsync(node);
        var client = await a.ConnectAsync();

        await stranger.Chat.Clients.All.SayAsync("forged");
        await a.Chat.Clients.All.SayAsync("secret");
        await Cluster.PublishAsync(a.Node, "public");
        await Cluster.ConvergeAsync(1, a.Node, relay, node);
        await Cluster.UntilAsync(
            async () => (await AuthorsAsync(relay)).Length > 0, () => "the relay has the topic");
        await node.SyncAsync(null);
        await a.Node.SyncAsync(null);

        Assert.Equal([$"{node.Did}"], await AuthorsAsync(node));
        Assert.Equal([$"{a.Node.Did}"], await AuthorsAsync(a.Node));
        Assert.Empty(node.ConnectedPeersOf(BackplaneRig.Topic));
        await client.ExpectAsync("secret");

        // With the rig's long timeout, the stop would wait for an instance on the relay.
        await rig.Cluster.StopAsync(relay);
    }

    [Fact]
    public async Task An_invalid_application_name_fails_the_start()
    {
        await using var application = Create("my shop", Application.Options);

        var error = await Assert.ThrowsAsync<GossipException>(() => application.App.StartAsync());

        Assert.Equal(GossipErrorCodes.OptionsInvalid, error.Code);
        Assert.Contains("Set ApplicationName", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_can_have_no_members_reports_it_unless_it_is_a_site(bool isSite)
    {
        var options = isSite
            ? GossipOptions.Site with
            {
                Listen = null,
                JoinOffersFrom = [Did.Parse(FleetNodes.NewDid())],
            }
            : Application.Options with { MembersOnly = false };
        await using var application =
            Create("shop", options with { Bootstrap = [Ports.FindAddress()] });

        await application.App.StartAsync();

        var problems = application.App.Services.GetRequiredService<GossipNode>().Status().Problems;
        Assert.Equal(!isSite, problems.Any(p => p.Code == SignalRProblemCodes.NoMembers));
    }

    private static Application Create(string name, GossipOptions node) => new(
        services =>
        {
            services.AddSignalR().AddGossipBackplane(options => options.ApplicationName = name);
            services.AddGossip(node);
        },
        _ => { });

    private static async Task<string[]> AuthorsAsync(GossipNode node) => await node
        .SubscribeAsync<byte[]>(BackplaneRig.Topic, new() { StopAtEnd = true })
        .Select(message => message.Author).Distinct().ToArrayAsync();
}
