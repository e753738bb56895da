using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Resetting a consumer group on a node that has not caught up with its peers.</summary>
[Row("G23")]
[Slow]
public sealed class GroupResetTests
{
    private readonly GroupRig _rig = new();
    private readonly LoggedWarnings _warnings = new();

    [Fact]
    public async Task A_reset_on_an_empty_node_waits_for_the_topic()
    {
        await using var cluster = NewCluster();
        var old = await cluster.StartAsync("old", null);
        await _rig.PublishAsync(old, GroupRig.Numbers(0, 50));
        var fresh = await cluster.StartAsync("fresh", Waiting(TimeSpan.FromMinutes(2)));

        var reset = fresh.Groups.ResetAsync("news", "invoicing", StartAt.Now);
        fresh.Discover(old.Address!);
        await reset;

        await _rig.JoinAsync(fresh, "fresh");
        await _rig.PublishAsync(old, "new");
        await Cluster.ConvergeAsync(51, old, fresh);
        await _rig.FinishedAsync(1, fresh);
        Assert.Equal(["new"], _rig.Messages);
        Assert.Empty(_warnings.With("has not caught up"));
    }

    [Fact]
    public async Task A_node_whose_peers_are_down_creates_each_group_with_a_warning()
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", Waiting(TimeSpan.FromMilliseconds(100)));

        await node.Groups.ResetAsync("news", "invoicing", StartAt.Now);
        await node.Groups.ResetAsync("news", "shipping", StartAt.Now);

        Assert.Equal(["invoicing", "shipping"], node.Groups.List().Select(group => group.Name));
        Assert.Collection(
            _warnings.With("has not caught up"),
            first => Assert.Contains("'invoicing'", first),
            second => Assert.Contains("'shipping'", second));
    }

    private static Func<GossipOptions, GossipOptions> Waiting(TimeSpan time) => options =>
        options with
        {
            Bootstrap = ["down:1"],
            Times = options.Times with { CatchUpTimeout = time },
        };

    private Cluster NewCluster() => new(new MemoryNetwork(), onDisk: false) { Logs = _warnings };
}
