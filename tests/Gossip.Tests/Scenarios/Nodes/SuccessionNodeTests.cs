using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>Runs changes of membership on both sides of a partition, and then heals it.</summary>
[Row("D6")]
[Slow]
public sealed class SuccessionNodeTests : IAsyncLifetime
{
    private static readonly CancellationToken Go = CancellationToken.None;

    /// <summary>Policy is offered with each ping.</summary>
    private readonly Cluster _cluster = new()
    {
        Tune = (_, o) => o with { Times = o.Times with { PingInterval = o.Times.RoundInterval } },
    };

    private TopicRef _topic;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_owner_wins_on_every_node_when_a_take_over_races_its_revocation()
    {
        var owner = await _cluster.StartAsync("owner", null);
        var heir = await _cluster.StartAsync("heir", null, owner);
        var member = await _cluster.StartAsync("member", null, owner, heir);
        _topic = await owner.Policies.CreateAsync("plans", new(), Go);
        await owner.Policies.InviteAsync(_topic.Name, member.Did, new(), Go);
        await owner.Policies.AppointAsync(_topic.Name, heir.Did, PolicyRole.Successor, Go);
        foreach (var node in new[] { heir, member })
        {
            await node.JoinAsync(_topic, Go);
            await UntilAsync(node, policy => policy.Members.Length == 2);
        }

        await _cluster.StopAsync(heir);
        await PublishAsync(owner, "unseen by the successor");
        await ExpectAsync(member, "unseen by the successor");
        await _cluster.StopAsync(member);
        await owner.Policies.RevokeAsync(_topic.Name, heir.Did, Go);
        await PublishAsync(owner, "after the revocation");
        await _cluster.StopAsync(owner);

        heir = await _cluster.StartAsync("heir", null);
        await heir.Policies.TakeOverAsync(_topic.Name, Go);
        await PublishAsync(heir, "by the successor");
        member = await _cluster.StartAsync("member", null, heir);
        await ExpectAsync(member, "by the successor");
        await PublishAsync(member, "reply");

        owner = await _cluster.StartAsync("owner", null, member);
        string[] kept = ["unseen by the successor", "after the revocation", "reply"];
        await ExpectAsync(owner, kept);
        await ExpectAsync(member, kept);
        await UntilAsync(heir, policy => owner.Did.Equals(policy.Owner));
        var refusal = await Assert.ThrowsAsync<GossipException>(() => PublishAsync(heir, "no"));
        Assert.Equal("write-refused", refusal.Code);
        await Cluster.UntilAsync(
            async () => (await StatusAsync(owner)).Root == (await StatusAsync(member)).Root,
            () => "the roots differ");
    }

    [Fact]
    public async Task A_node_that_was_away_serves_a_new_member_once_a_known_one_agrees()
    {
        var owner = await _cluster.StartAsync("owner", null);
        var away = await _cluster.StartAsync("away", null, owner);
        _topic = await owner.Policies.CreateAsync("plans", new(), Go);
        await InviteAsync(away);
        await _cluster.StopAsync(away);
        var member = await _cluster.StartAsync("member", null, owner);
        await InviteAsync(member);
        await _cluster.StopAsync(owner);

        away = await _cluster.StartAsync("away", null, member);
        await PublishAsync(away, "secret");
        await Cluster.UntilAsync(
            () => Task.FromResult(!away.Status().AccessWarnings.IsEmpty), () => "no warning");
        Assert.Contains(
            $"{member.Did} gets no entries", Assert.Single(away.Status().AccessWarnings),
            StringComparison.Ordinal);
        Assert.Empty((await StatusAsync(away)).Lags);
        await ExpectAsync(member);

        // The owner is not connected to the member, so the entry can only come from this node.
        await _cluster.StartAsync("owner", null, away);
        await ExpectAsync(member, "secret");

        async Task InviteAsync(GossipNode node)
        {
            await owner.Policies.InviteAsync(_topic.Name, node.Did, new(), Go);
            await node.JoinAsync(_topic, Go);
            await UntilAsync(node, policy => policy.MayWrite);
        }
    }

    private Task<Receipt> PublishAsync(GossipNode node, string text) =>
        node.PublishAsync(_topic.Name, Encoding.UTF8.GetBytes(text), Go);

    private async Task<TopicStatus> StatusAsync(GossipNode node) =>
        (await node.TopicsAsync(Go)).Single(topic => topic.Id == _topic.Id);

    private Task UntilAsync(GossipNode node, Func<PolicyView, bool> isExpected) =>
        Cluster.UntilAsync(
            async () => (await StatusAsync(node)).Policy is { } policy && isExpected(policy),
            () => $"{node.Did} holds another policy");

    private Task ExpectAsync(GossipNode node, params string[] payloads)
    {
        HashSet<string> delivered = [];
        return Cluster.UntilAsync(
            async () =>
            {
                delivered =
                [
                    .. (await node.ReadAsync(_topic.Name, 0, 100, Go))
                        .SelectMany(entry => entry.Payloads)
                        .Select(payload => Encoding.UTF8.GetString(payload.Data.Span)),
                ];
                return delivered.SetEquals(payloads);
            },
            () => $"delivered: {string.Join(", ", delivered)}");
    }
}
