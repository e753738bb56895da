using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Makes two node processes members of a topic in which a successor takes over, and the owner then
/// revokes it. The owner and the successor run in the test's process, and are stopped afterwards.
/// </summary>
internal sealed class VoidTakeOver : IAsyncDisposable
{
    /// <summary>The owner's payloads, which the take-over withdraws.</summary>
    public static readonly string[] Kept = ["before the take-over", "after the revocation"];

    private readonly Cluster _cluster = new();

    public string Topic { get; private set; } = "";

    public async Task RunAsync(RunningBuild old, RunningBuild current)
    {
        var owner = await StartAsync("owner", current);
        var heir = await StartAsync("heir", current);
        var topic = await owner.Policies.CreateAsync("disputed", new(), default);
        Topic = topic.Name.Value;
        foreach (var member in new[] { old, current })
        {
            await owner.Policies.InviteAsync(topic.Name, Did.Parse(member.Did), new(), default);
        }

        await owner.Policies.AppointAsync(topic.Name, heir.Did, PolicyRole.Successor, default);
        await current.PostAsync($"{RunningBuild.PathOf($"{topic}")}/join");
        await UntilOwnerAsync(current, owner.Did);
        await old.PostAsync($"{RunningBuild.PathOf($"{topic}")}/join");
        await heir.JoinAsync(topic, default);
        await Cluster.UntilAsync(
            async () => (await heir.TopicsAsync(default))
                .Single(carried => carried.Id == topic.Id).Policy?.Members.Length == 3,
            () => "the successor lacks the policy");
        await _cluster.StopAsync(heir);
        await owner.PublishAsync(topic.Name, Encoding.UTF8.GetBytes(Kept[0]), default);
        await old.ExpectAsync(Topic, [Kept[0]]);
        await _cluster.StopAsync(owner);

        // Alone, the successor does not learn of the owner's entry.
        heir = await StartAsync("heir");
        await heir.Policies.TakeOverAsync(topic.Name, default);
        heir.Discover(current.Listen);
        await UntilOwnerAsync(old, heir.Did);
        await _cluster.StopAsync(heir);

        owner = await StartAsync("owner");
        await owner.Policies.RevokeAsync(topic.Name, heir.Did, default);
        await owner.PublishAsync(topic.Name, Encoding.UTF8.GetBytes(Kept[1]), default);
        owner.Discover(current.Listen);
        await current.ExpectAsync(Topic, Kept);
        await UntilOwnerAsync(old, owner.Did);
        await _cluster.StopAsync(owner);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task<GossipNode> StartAsync(string name, params RunningBuild[] peers) =>
        _cluster.StartAsync(name, options => options with
        {
            Network = RigDefaults.Network,
            Topics = [],
            Bootstrap = [.. peers.Select(peer => peer.Listen)],
            Times = RigDefaults.Times with { PingInterval = options.Times.RoundInterval },
        });

    private Task UntilOwnerAsync(RunningBuild node, Did owner) => node.UntilAsync(
        $"the owner {owner}",
        async () => (string?)(await node.GetAsync($"{RunningBuild.PathOf(Topic)}/policy"))["owner"]
            == $"{owner}");
}
