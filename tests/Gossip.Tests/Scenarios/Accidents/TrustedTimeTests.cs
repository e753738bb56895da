using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Accidents;

/// <summary>Running nodes, of which the one with the name "wrong" has a wrong clock.</summary>
[Row("G42")]
[Slow]
public sealed class TrustedTimeTests : IAsyncLifetime
{
    private const string Topic = "news";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly PublishOptions WithId = new() { MessageId = "order-1" };

    private readonly ShiftedClock _right = new();
    private readonly ShiftedClock _wrong = new();
    private readonly Cluster _cluster;

    public TrustedTimeTests() =>
        _cluster = new() { Time = name => name == "wrong" ? _wrong : _right };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_restart_does_not_end_the_doubt_but_a_confirmation_does()
    {
        var node = await _cluster.StartAsync("wrong", null);
        await node.PublishAsync(Topic, "later", new() { Delay = Day });
        _wrong.Shift = 2 * Day;
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("wrong", null);
        await node.PublishAsync(Topic, "soon", new() { Delay = TimeSpan.FromMilliseconds(1) });

        Assert.Equal(["soon"], await node.ReadTextsAsync(Topic, 1));
        Assert.Contains(node.Status().Problems, p => p.Code == NodeProblemCodes.ClockInDoubt);
        Assert.True(node.ConfirmClock());
        Assert.Equal(["soon", "later"], await node.ReadTextsAsync(Topic, 2));
        await _cluster.StopAsync(node);
        Assert.False((await _cluster.StartAsync("wrong", null)).Clock.IsInDoubt);
    }

    [Fact]
    public async Task A_node_with_a_custom_store_keeps_its_doubt_in_the_data_directory()
    {
        await using var store = new MemoryStore();
        var node = await _cluster.StartAsync("wrong", null, store);
        _wrong.Shift = 2 * Day;
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("wrong", null, store);

        Assert.True(node.ConfirmClock());
        await _cluster.StopAsync(node);
        Assert.False((await _cluster.StartAsync("wrong", null, store)).Clock.IsInDoubt);
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public async Task An_outvoted_node_dates_its_entries_and_recognizes_retries(int days)
    {
        _wrong.Shift = days * Day;
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", null, a);
        var wrong = await _cluster.StartAsync("wrong", null, a, b);
        await UntilAsync(() => wrong.Clock.Correction != TimeSpan.Zero, "it is outvoted");
        var first = await a.PublishAsync(Topic, "order", WithId);
        await Cluster.ConvergeAsync(1, a, wrong);

        var retry = await wrong.PublishAsync(Topic, "order", WithId);
        await wrong.PublishAsync(Topic, "dated");

        Assert.Equal(first.Id, retry.Id);
        var dated = await a.SubscribeAsync<string>(Topic).Skip(1).FirstAsync();
        Assert.Equal("dated", dated.Value);
        Assert.InRange(dated.Time - _right.GetUtcNow(), -Day, Day);
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public async Task A_retry_is_recognized_after_the_clock_of_the_first_attempt_was_set(int days)
    {
        _wrong.Shift = days * Day;
        var node = await _cluster.StartAsync("wrong", null);
        var first = await node.PublishAsync(Topic, "order", WithId);

        _wrong.Shift = TimeSpan.Zero;
        node.ConfirmClock();

        Assert.Equal(first.Id, (await node.PublishAsync(Topic, "order", WithId)).Id);
        _wrong.Skip(2 * Day);
        Assert.NotEqual(first.Id, (await node.PublishAsync(Topic, "order", WithId)).Id);
    }

    [Fact]
    public async Task A_time_to_live_that_was_written_in_doubt_does_not_end_early()
    {
        _wrong.Shift = -30 * Day;
        var right = await _cluster.StartAsync("right", null);
        var wrong = await _cluster.StartAsync("wrong", null, right);
        await UntilAsync(() => wrong.Clock.IsInDoubt, "the two disagree");
        await wrong.PublishAsync(Topic, "offer", new() { TimeToLive = Day });
        await wrong.PublishAsync(Topic, "end");

        _wrong.Shift = TimeSpan.Zero;
        await UntilAsync(() => !right.Clock.IsInDoubt, "the two agree");

        Assert.Equal(["offer"], await right.ReadTextsAsync(Topic, 1));
    }

    [Fact]
    public async Task A_reader_skips_nothing_by_a_clock_that_has_been_wrong_since_the_start()
    {
        var right = await _cluster.StartAsync("right", null);
        var wrong = await _cluster.StartAsync("wrong", null, right);
        await right.PublishAsync(Topic, "offer", new() { TimeToLive = Day });
        await right.PublishAsync(Topic, "end");
        await Cluster.ConvergeAsync(2, right, wrong);
        await _cluster.StopAsync(wrong);
        await _cluster.StopAsync(right);

        _wrong.Shift = 30 * Day;
        wrong = await _cluster.StartAsync("wrong", options => options with
        {
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(10) },
        });
        var reading = wrong.ReadTextsAsync(Topic, 1);
        await _cluster.StartAsync("right", null, wrong);

        Assert.Equal(["offer"], await reading);
    }

    [Fact]
    public async Task A_time_to_live_from_before_a_device_got_the_time_runs_for_its_length()
    {
        _wrong.Shift = DateTimeOffset.UnixEpoch + Day - _wrong.GetUtcNow();
        var device = await _cluster.StartAsync("wrong", null);
        var written = await device.OpenLatestAsync<string>(Topic);
        await written.PutAsync("state", "on", new() { TimeToLive = Day });
        await device.PublishAsync("readings", "21", new() { TimeToLive = Day });
        await device.PublishAsync("readings", "end");

        _wrong.Shift = TimeSpan.Zero;
        var hub = await _cluster.StartAsync("hub", null, device);
        await written.PutAsync("online", "yes");

        var values = await hub.OpenLatestAsync<string>(Topic);
        await Cluster.UntilAsync(
            async () => await values.GetAsync("state") is not null, () => "the value is missing");
        Assert.Equal(["21"], await hub.ReadTextsAsync("readings", 1));
        var handled = new ConcurrentQueue<string>();
        await using var worker = await hub.Groups.JoinAsync<string>(
            "readings", "g",
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            },
            new() { JoinTimeout = TimeSpan.Zero });
        await UntilAsync(() => handled.Contains("21"), "the group has handled the reading");

        _right.Skip(2 * Day);
        _wrong.Skip(2 * Day);
        Assert.Null(await values.GetAsync("state"));
        Assert.Equal(["end"], await hub.ReadTextsAsync("readings", 1));
    }
}
