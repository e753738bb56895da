using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>How far do entries of a topic get, between nodes that are all connected?</summary>
[Row("B13")]
[Slow]
public sealed class TopicScopeTests
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly TopicName Regional = new("regional");
    private static readonly TopicName Members = new("members");

    [Fact]
    public async Task Entries_stay_in_their_region_or_among_members()
    {
        await using var cluster = new Cluster(new());
        var secret = Path.Combine(cluster.DirectoryOf(""), "secret");
        var nodes = new List<GossipNode>();
        foreach (var (region, isMember) in new[]
        {
            ("eu", true), ("eu", false), ("us", true), ("us", true), (null, false),
        })
        {
            nodes.Add(await cluster.StartAsync(
                $"node{nodes.Count}",
                o => o with
                {
                    Region = region,
                    MemberSecretFile = isMember ? secret : null,
                    Topics = [Cluster.Topic, Regional, Members],
                    TopicScopes =
                    [
                        new("regional", region is null ? TopicScope.Global : TopicScope.Region),
                        new("members", isMember ? TopicScope.Cluster : TopicScope.Global),
                    ],
                },
                [.. nodes]));
        }

        for (var i = 0; i < nodes.Count; i++)
        {
            await nodes[i].PublishAsync(Regional, Encoding.UTF8.GetBytes($"{i}"), Go);
            await nodes[i].PublishAsync(Members, Encoding.UTF8.GetBytes($"{i}"), Go);
            await Cluster.PublishAsync(nodes[i], $"{i}");
        }

        // A round between every two nodes: whatever could still come would have come.
        await Cluster.ConvergeAsync(nodes.Count, [.. nodes]);
        foreach (var node in nodes)
        {
            await Cluster.CompareAsync(node, nodes.Count - 1);
        }

        Assert.Equal(["01", "01", "23", "23", "4"], await HeldAsync(Regional));
        Assert.Equal(["023", "14", "023", "023", "14"], await HeldAsync(Members));

        async Task<string[]> HeldAsync(TopicName topic)
        {
            var held = new List<string>();
            foreach (var node in nodes)
            {
                var entries = await node.ReadAsync(topic, 0, 100, Go);
                held.Add(string.Concat(entries.SelectMany(e => e.Payloads)
                    .Select(p => Encoding.UTF8.GetString(p.Data.Span)).Order()));
            }

            return [.. held];
        }
    }

    [Fact]
    public async Task A_topic_with_an_owner_has_its_scope_in_its_policy()
    {
        await using var cluster = new Cluster(new());
        var owner = await cluster.StartAsync("owner", o => o with { Region = "eu" });
        var near = await cluster.StartAsync("near", o => o with { Region = "eu" }, owner);
        var far = await cluster.StartAsync("far", o => o with { Region = "us" }, owner, near);
        var topic = await owner.Policies.CreateAsync(
            "plans", new() { Scope = TopicScope.Region }, Go);
        foreach (var node in new[] { near, far })
        {
            await owner.Policies.InviteAsync(topic.Name, node.Did, new(), Go);
            await node.JoinAsync(topic, Go);
        }

        await owner.PublishAsync(topic.Name, "regional"u8.ToArray(), Go);
        await Cluster.UntilAsync(
            async () => !(await near.ReadAsync(topic.Name, 0, 1, Go)).IsEmpty,
            () => "nothing came");
        await Cluster.CompareAsync(far, 2);
        Assert.Empty(await far.ReadAsync(topic.Name, 0, 1, Go));

        var refused = await Assert.ThrowsAsync<GossipException>(async () =>
        {
            var nowhere = await cluster.StartAsync("nowhere", null);
            await nowhere.Policies.CreateAsync("plans", new() { Scope = TopicScope.Region }, Go);
        });
        Assert.Equal("policy-terms", refused.Code);
    }
}
