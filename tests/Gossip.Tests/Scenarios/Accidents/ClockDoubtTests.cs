using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Accidents;

/// <summary>Running nodes, of which the one with the name "wrong" has a wrong clock.</summary>
[Row("G34")]
[Slow]
public sealed class ClockDoubtTests : IAsyncLifetime
{
    private const string Topic = "news";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ShiftedClock _right = new();
    private readonly ShiftedClock _wrong = new();
    private readonly Cluster _cluster;

    public ClockDoubtTests() =>
        _cluster = new() { Time = name => name == "wrong" ? _wrong : _right };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_snapshot_of_an_outvoted_node_keeps_values_and_deletions()
    {
        _wrong.Shift = 400 * Day;
        var (a, wrong) = await StartThreeAsync();
        var values = await a.OpenLatestAsync<string>(Topic);
        await values.PutAsync("offer", "valid", new() { TimeToLive = Day });
        await values.DeleteAsync("deleted");
        await Cluster.ConvergeAsync(2, a, wrong);
        var copy = await wrong.OpenLatestAsync<string>(Topic);

        // Shortly after its start, a node drops no value in any case.
        _right.Skip(TimeSpan.FromMinutes(2));
        _wrong.Skip(TimeSpan.FromMinutes(2));
        await copy.SnapshotAsync();
        var older = LatestWrite.VersionAt(_right.GetUtcNow() - TimeSpan.FromHours(1));
        await copy.WriteAsync([LatestWrite.Put("deleted", "old") with { Version = older }]);
        await copy.PutAsync("end", "end");

        await Cluster.UntilAsync(
            async () => await values.GetAsync("end") is not null, () => "the writes are missing");
        Assert.Equal(["end", "offer"], (await values.ListAsync()).Select(value => value.Key));
        Assert.Equal("valid", (await copy.GetAsync("offer"))?.Value);
        await values.PutAsync("end", "later");
        Assert.InRange(
            (await values.GetAsync("end"))!.Version, 0,
            LatestWrite.VersionAt(_right.GetUtcNow() + TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(-400)]
    public async Task Messages_do_not_expire_by_the_clock_of_an_outvoted_node(int days)
    {
        _wrong.Shift = days * Day;
        var (a, wrong) = await StartThreeAsync();
        var handled = 0;
        await using var worker = await wrong.Groups.JoinAsync<string>(
            Topic, "g", (_, _) => Task.FromResult(Interlocked.Increment(ref handled)),
            new() { JoinTimeout = TimeSpan.Zero });

        await a.PublishAsync(Topic, "right", new() { TimeToLive = Day });
        await wrong.PublishAsync(Topic, "wrong", new() { TimeToLive = Day });

        Assert.Equal(["right", "wrong"], (await a.ReadTextsAsync(Topic, 2)).Order());
        await UntilAsync(() => handled == 2, "the group has handled both");
        Assert.Contains(
            wrong.Status().Problems, problem => problem.Code == NodeProblemCodes.ClockInDoubt);
        await UntilAsync(() => !a.Clock.IsInDoubt, "the majority trusts its clocks");

        _wrong.Shift = TimeSpan.Zero;
        await UntilAsync(() => wrong.Status().Problems.IsEmpty, "the doubt has ended");
    }

    [Fact]
    public async Task A_site_follows_its_hub_and_cannot_put_it_in_doubt()
    {
        _wrong.Shift = -400 * Day;
        var hub = await _cluster.StartHubAsync();
        var site = await _cluster.EnrolAsync("wrong", hub);

        await UntilAsync(() => site.Clock.IsInDoubt, "the site doubts its clock");

        Assert.Equal(400, site.Clock.Correction.TotalDays, precision: 1);
        Assert.False(hub.Clock.IsInDoubt);
    }

    [Fact]
    public async Task A_delay_does_not_end_when_a_device_gets_the_time()
    {
        _wrong.Shift = DateTimeOffset.UnixEpoch + Day - _wrong.GetUtcNow();
        var node = await _cluster.StartAsync("wrong", null);
        await node.PublishAsync(Topic, "later", new() { Delay = 3 * Day });

        _wrong.Shift = TimeSpan.Zero;
        await node.PublishAsync(Topic, "soon", new() { Delay = TimeSpan.FromMilliseconds(1) });

        Assert.Equal(["soon"], await node.ReadTextsAsync(Topic, 1));
        _wrong.Skip(3 * Day);
        Assert.Equal(["soon", "later"], await node.ReadTextsAsync(Topic, 2));
    }

    private async Task<(GossipNode Right, GossipNode Wrong)> StartThreeAsync()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", null, a);
        var wrong = await _cluster.StartAsync("wrong", null, a, b);
        await UntilAsync(
            () => wrong.Clock is { IsInDoubt: true, Correction.Ticks: not 0 }, "it is outvoted");
        return (a, wrong);
    }
}
