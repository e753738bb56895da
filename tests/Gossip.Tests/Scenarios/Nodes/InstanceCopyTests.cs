using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Tests.Groups;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Nodes;

/// <summary>The instances of an application with disks replicate each other's topics.</summary>
[Row("G57")]
[Slow]
public sealed class InstanceCopyTests
{
    private const string Sales = "sales";

    [Fact]
    [Quick]
    public async Task No_message_is_lost_with_the_disk_of_the_only_instance_that_used_a_topic()
    {
        await using var hosts = new Deployments();
        var first = await hosts.StartAsync("first", "shop", _ => { });
        var second = await hosts.StartAsync("second", "shop", _ => { }, first);
        await first.PublishAsync(Sales, "sold");
        await first.PublishAsync(Sales, "later", new() { Delay = TimeSpan.FromDays(1) });
        await UntilCopiedAsync(second);

        await hosts.StopAsync(first);
        Directory.Delete(hosts.DirectoryOf("first"), recursive: true);
        var replacement = await hosts.StartAsync("first", "shop", _ => { }, second);

        await UntilCopiedAsync(replacement);

        static Task UntilCopiedAsync(GossipNode node) => Cluster.UntilAsync(
            async () => Has(node, Sales)
                && await node.ReadAsync(new(Sales), 0, 9, default) is [_]
                && (await node.DelayedMessages.ListAsync(new(Sales), null, 9, default)) is [_, ..],
            () => "The messages have no copy.");
    }

    [Fact]
    public async Task The_instances_of_an_application_with_Akka_Hosting_copy_each_other_too()
    {
        await using var disks = new Cluster();
        using var first = await StartAsync("first");
        using var second = await StartAsync("second", NodeOf(first).Address!);

        await NodeOf(first).PublishAsync(Sales, "sold");

        await UntilSharedAsync(NodeOf(second), Sales);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

        async Task<IHost> StartAsync(string name, params string[] bootstrap)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddGossipNode().AddLogging();
            builder.Services.AddAkka("shop", akka => akka.WithGossip(new GossipOptions
            {
                Network = RigDefaults.Network,
                DataDirectory = disks.DirectoryOf(name),
                Listen = "127.0.0.1:0",
                Bootstrap = [.. bootstrap],
                Times = RigDefaults.Times,
            }));
            var host = builder.Build();
            await host.StartAsync();
            return host;
        }
    }

    [Theory]
    [InlineData("billing", true, true)]
    [InlineData(null, true, true)]
    [InlineData("shop", false, true)]
    [InlineData("shop", true, false)]
    public async Task Only_a_member_with_a_disk_and_the_same_name_copies(
        string? application, bool hasDisk, bool isMember)
    {
        await using var nodes = new Cluster();
        var shop = await nodes.StartAsync("shop", options => Instance(nodes, options));
        await shop.PublishAsync(Sales, "sold");

        var other = await nodes.StartAsync(
            "other",
            options => options with
            {
                ApplicationName = application,
                DataDirectory = hasDisk ? options.DataDirectory : null,
                MemberSecretFile = isMember ? nodes.DirectoryOf("secret") : null,
            },
            shop);

        await Cluster.PublishAsync(shop, "last");
        await Cluster.ConvergeAsync(1, shop, other);
        await Cluster.CompareAsync(other, peers: 1);
        Assert.False(shop.ExpectsCopy(new("unjoined")));
        Assert.False(Has(other, Sales));
    }

    [Fact]
    public async Task Memory_topics_owned_topics_and_topics_that_were_left_are_not_copied()
    {
        await using var nodes = new Cluster();
        var first = await nodes.StartAsync("first", options => Instance(nodes, options));
        var second = await nodes.StartAsync("second", options => Instance(nodes, options), first);
        await first.PublishAsync(Sales, "sold");
        await UntilSharedAsync(second, Sales);
        await second.LeaveTopicAsync(Sales, force: true);
        await first.PublishAsync("memory:live", "now");
        await first.Policies.CreateAsync("plans", new());

        await nodes.StopAsync(second);
        second = await nodes.StartAsync("second", options => Instance(nodes, options), first);
        await first.PublishAsync("written-last", "last");

        await UntilSharedAsync(second, "written-last");
        Assert.Equal(
            [Cluster.Topic.Value, "written-last"],
            (await second.TopicsAsync(default)).Select(topic => topic.Name.Value).Order());
    }

    [Fact]
    public async Task Latest_values_are_enabled_in_a_copy_but_not_in_a_topic_that_was_chosen()
    {
        await using var nodes = new Cluster();
        var first = await nodes.StartAsync("first", options => Instance(nodes, options));
        var second = await nodes.StartAsync("second", options => Instance(nodes, options), first);
        await first.JoinAsync(new TopicName("prices"));
        await UntilSharedAsync(second, "prices");
        await first.OpenLatestAsync<string>(Cluster.Topic.Value);

        await first.OpenLatestAsync<string>("prices", new() { Keep = TimeSpan.FromDays(3) });
        var third = await nodes.StartAsync("third", options => Instance(nodes, options), first);

        foreach (var copy in new[] { second, third })
        {
            await GroupRig.UntilAsync(() => KeepOf(copy, "prices") is not null, () => "ordinary");
            Assert.Equal(TimeSpan.FromDays(3), KeepOf(copy, "prices"));
            Assert.Null(copy.Latest.Find(TopicId.OfPublic(Cluster.Topic)));
        }

        static TimeSpan? KeepOf(GossipNode node, string topic) =>
            node.Latest.Find(TopicId.OfPublic(new(topic)))?.Compactor.Options.Keep;
    }

    private static GossipOptions Instance(Cluster nodes, GossipOptions options) => options with
    {
        ApplicationName = "shop",
        MemberSecretFile = nodes.DirectoryOf("secret"),
    };

    private static bool Has(GossipNode node, string topic) => node.Find(new(topic)) is not null;

    private static Task UntilSharedAsync(GossipNode node, string topic) => GroupRig.UntilAsync(
        () => Has(node, topic) && node.ConnectedPeersOf(topic).Count > 0,
        () => $"The node does not share '{topic}'.");
}
