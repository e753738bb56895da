using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Fitness;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Latest;

/// <summary>A node that starts with a wrong clock does not decide the order of writes.</summary>
[Row("G54")]
[Slow]
public sealed class WriteVersionTests : IAsyncLifetime
{
    private const string Key = "order-17";

    private static readonly PublishOptions Timer =
        new() { Delay = TimeSpan.FromDays(1), DelayKey = Key };

    private readonly ShiftedClock _wrong = new();
    private readonly WithholdingStore _withheld = WithholdingStore.Open();
    private readonly Cluster _cluster;

    public WriteVersionTests() => _cluster = new()
    {
        Time = name => name == "wrong" ? _wrong : TimeProvider.System,
        Tune = (_, options) => options with
        {
            Push = false,
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromHours(1) },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _withheld.Release();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public async Task A_timer_of_a_clock_that_is_ahead_loses_to_a_later_call(
        int peers, bool cancels)
    {
        var right = await _cluster.StartAsync("right", null);
        GossipNode[] members =
            peers == 1 ? [right] : [right, await _cluster.StartAsync("third", null, right)];
        _wrong.Shift = TimeSpan.FromSeconds(90);
        var wrong = await _cluster.StartAsync("wrong", null, _withheld.Store, members);

        await wrong.PublishAsync("news", "old", Timer);
        var old = await VersionOfTimerAsync(wrong);
        Assert.Equal("", await TimersAsync(right));
        await (cancels
            ? right.CancelDelayedAsync("news", Key)
            : (Task)right.PublishAsync("news", "new", Timer));

        Assert.InRange(await VersionOfTimerAsync(right), old + 1, long.MaxValue);
        _withheld.Release();
        await BecomesAsync(wrong, cancels ? "" : "new");
    }

    [Fact]
    public async Task A_value_of_a_clock_that_is_ahead_loses_to_a_later_write()
    {
        var right = await _cluster.StartAsync("right", null);
        var onRight = await right.OpenLatestAsync<string>("news");
        _wrong.Shift = TimeSpan.FromSeconds(90);
        var wrong = await _cluster.StartAsync("wrong", null, _withheld.Store, right);
        var onWrong = await wrong.OpenLatestAsync<string>("news", new() { WaitForCatchUp = false });

        await onWrong.PutAsync(Key, "old");
        Assert.Null(await onRight.GetAsync(Key));
        await onRight.PutAsync(Key, "new");
        var later = await onRight.GetVersionAsync(Key);

        Assert.True(await onWrong.GetVersionAsync(Key) <= later);
        await onWrong.BecomesAsync($"{Key}=new");
    }

    [Fact]
    public async Task A_clock_that_is_behind_replaces_what_was_written_before_its_start()
    {
        var right = await _cluster.StartAsync("right", null);
        var onRight = await right.OpenLatestAsync<string>("news");
        await onRight.PutAsync(Key, "old");
        await right.PublishAsync("news", "old", Timer);
        var old = await VersionOfTimerAsync(right);
        _wrong.Shift = TimeSpan.FromSeconds(-90);
        var wrong = await _cluster.StartAsync("wrong", null, right);
        var onWrong = await wrong.OpenLatestAsync<string>("news", new() { WaitForCatchUp = false });

        await Task.WhenAll(onWrong.PutAsync(Key, "new"), wrong.PublishAsync("news", "new", Timer));

        Assert.InRange(await VersionOfTimerAsync(wrong), old + 1, long.MaxValue);
        await onRight.BecomesAsync($"{Key}=new");
        await BecomesAsync(right, "new");
    }

    [Fact]
    public async Task A_node_whose_members_are_unreachable_sets_timers()
    {
        var node = await _cluster.StartAsync("offline", options => options with
        {
            Bootstrap = [Ports.FindAddress()],
            Times = options.Times with { HandshakeTimeout = TimeSpan.FromHours(1) },
        });

        await node.PublishAsync("news", "alone", Timer).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal("alone", await TimersAsync(node));
    }

    private static async Task<long> VersionOfTimerAsync(GossipNode node)
    {
        var topic = CompanionTopics.SchedulesOf(node.GetTopic(Cluster.Topic).Id).Name.Value;
        return (await (await node.OpenLatestAsync(topic)).GetVersionAsync(Key))!.Value;
    }

    private static async Task<string> TimersAsync(GossipNode node) => string.Join(' ',
        from timer in await node.DelayedMessages
            .ListAsync(node.GetTopic(Cluster.Topic), null, 10, default)
        select Encoding.UTF8.GetString(timer.Message.Data.Span));

    private static async Task BecomesAsync(GossipNode node, string expected)
    {
        var shown = "";
        await Cluster.UntilAsync(
            async () => (shown = await TimersAsync(node)) == expected, () => $"has '{shown}'");
    }
}
