using Gossip.Actors;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Patterns;

/// <summary>Consumer groups of patterns, on real nodes.</summary>
[Row("G29")]
[Slow]
public sealed class PatternGroupTests : IAsyncLifetime
{
    private const string Group = "invoicing";

    private static readonly ConsumerGroupOptions Options = GroupRig.Options;

    private readonly LoggedWarnings _log = new();
    private readonly TaskCompletionSource _released = new();
    private GossipNode _hub = null!;
    private GroupRig _rig = null!;

    private Cluster Nodes => field ??= new(onDisk: false) { Logs = _log };

    public async Task InitializeAsync()
    {
        _hub = await Nodes.StartAsync("hub", null);
        _rig = new(_hub.Sites(), Group);
    }

    public async Task DisposeAsync() => await Nodes.DisposeAsync();

    [Fact]
    public async Task Mistakes_are_reported_even_if_no_topic_matches()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => _hub.Groups.JoinAsync(_hub.Sites(), "/"));
        await Assert.ThrowsAsync<ArgumentException>(
            () => _rig.JoinAsync(_hub, "a", new() { MaxConcurrency = 0 }));
        await Assert.ThrowsAsync<ArgumentException>(
            () => _rig.JoinAsync(_hub, "a", new() { Start = StartAt.After("a cursor") }));
    }

    [Fact]
    public async Task MaxConcurrency_applies_to_all_topics_together()
    {
        var (running, excess) = (0, 0);
        _rig.Before = async (_, _) =>
        {
            Interlocked.Add(ref excess, Interlocked.Increment(ref running) > 3 ? 1 : 0);
            await _released.Task;
            await Task.Yield();
            Interlocked.Decrement(ref running);
        };
        await _rig.JoinAsync(_hub, "a", Options with { MaxConcurrency = 3 });
        for (var site = 0; site < 6; site++)
        {
            await _hub.CreateTopicAsync($"site/{site}", GroupRig.Numbers(20 * site, 20));
        }

        await GroupRig.UntilAsync(() => running >= 3, () => $"{running} are running");
        _released.SetResult();
        await IdleAsync(_hub);

        Assert.Equal(0, excess);
        Assert.Equal(GroupRig.Numbers(0, 120), _rig.Messages.Order());
    }

    [Fact]
    public async Task A_backlog_of_hours_does_not_delay_another_topic()
    {
        _rig.Before = (_, stop) => Task.Delay(TimeSpan.FromSeconds(0.2), TimeProvider.System, stop);
        await _hub.CreateTopicAsync("site/busy", GroupRig.Numbers(0, 40_000));
        await _rig.JoinAsync(_hub, "a", Options with { MaxConcurrency = 1 });
        await _rig.FinishedAsync(1);

        await _hub.CreateTopicAsync("site/quiet", "urgent");

        await GroupRig.UntilAsync(() => _rig.Messages.Contains("urgent"), () => "it starves");
        Assert.InRange(_rig.Handled.Count, 2, 1000);
    }

    [Fact]
    public async Task Topics_whose_handlers_hang_or_fail_stop_no_other()
    {
        _rig.Before = (message, _) => message switch
        {
            "good" => Task.CompletedTask,
            "bad" => throw new IOException(),
            _ => _released.Task,
        };
        var hanging = await _hub.CreateTopicAsync("site/hanging", GroupRig.Numbers(0, 100));
        await _rig.JoinAsync(
            _hub, "a", Options with { MaxAttempts = 2, StuckAfter = TimeSpan.FromSeconds(1) });
        await GroupRig.UntilAsync(
            () => _hub.ConsumerFault()?.Contains(hanging) == true, () => "not stuck");

        var failing = await _hub.CreateTopicAsync("site/failing", "bad");
        await _hub.CreateTopicAsync("site/good", "good");

        await _rig.FinishedAsync(1);
        _released.SetResult();
        await IdleAsync(_hub);
        Assert.Equal(failing, _hub.Groups.List().Single(group => group.DeadLetters == 1).Topic);
    }

    [Fact]
    public async Task The_health_of_a_node_names_only_ten_of_many_stuck_topics()
    {
        _rig.Before = (_, _) => _released.Task;
        await _rig.JoinAsync(
            _hub, "a", Options with { MaxConcurrency = 12, StuckAfter = TimeSpan.FromSeconds(1) });
        for (var site = 0; site < 12; site++)
        {
            await _hub.CreateTopicAsync($"site/{site}", "hangs");
        }

        var fault = "";
        await GroupRig.UntilAsync(
            () => (fault = _hub.ConsumerFault() ?? "").Contains("In total, 12 problems"),
            () => fault);
        _released.SetResult();

        Assert.Equal(10, fault.Split($"Consumer group '{Group}' of").Length - 1);
    }

    [Fact]
    public async Task A_topic_that_cannot_get_a_worker_is_reported_and_tried_again()
    {
        var taken = await _hub.CreateTopicAsync("site/taken", "later");
        await _hub.CreateTopicAsync("site/free", "first");
        var rival = await _hub.Groups.JoinAsync(taken, Group, Options);

        await _rig.JoinAsync(_hub, "a");
        await _rig.FinishedAsync(1);

        // Each topic has a reader of its own, so the other one can finish first.
        await GroupRig.UntilAsync(() => _hub.ConsumerFault() is not null, () => "no fault");
        Assert.Contains($"cannot read topic '{taken}'", _hub.ConsumerFault());
        await rival.DisposeAsync();

        await IdleAsync(_hub);
        Assert.Equal(["first", "later"], _rig.Messages);
    }

    [Fact]
    public async Task The_start_does_not_apply_to_topics_that_are_joined_later()
    {
        var options = Options with { Start = StartAt.Now, RunOnOneNode = true };
        var first = await _hub.CreateTopicAsync("site/a", "skipped");
        await using (await _rig.JoinAsync(_hub, "a", options))
        {
            await _hub.PublishAsync(first, "a");
            await _hub.CreateTopicAsync("site/b", "b");
            await IdleAsync(_hub);
        }

        await _hub.CreateTopicAsync("site/c", "c");
        await _rig.JoinAsync(_hub, "a", options);
        await IdleAsync(_hub);

        Assert.Equal(["a", "b", "c"], _rig.Messages.Order());
    }

    [Fact]
    public async Task A_topic_can_be_left_while_the_group_runs()
    {
        var left = await _hub.CreateTopicAsync("site/left", "one");
        var kept = await _hub.CreateTopicAsync("site/kept");
        await _rig.JoinAsync(_hub, "a");
        await IdleAsync(_hub);

        await _hub.LeaveTopicAsync(left, force: true);
        await _hub.PublishAsync(kept, "two");
        await IdleAsync(_hub);

        Assert.Equal(["one", "two"], _rig.Messages);
        Assert.Equal(kept, Assert.Single(_hub.Groups.List()).Topic);
        await Nodes.StopAsync(_hub);
        Assert.Empty(_log.With("keeps trying"));
    }

    [Fact]
    public async Task Fetched_messages_of_several_topics_are_settled_in_one_call()
    {
        string[] topics =
        [
            await _hub.CreateTopicAsync("site/a", "a"), await _hub.CreateTopicAsync("site/b", "b"),
        ];
        await using var worker = await _hub.Groups.JoinAsync(_hub.Sites(), Group, Options);
        var wait = TimeSpan.FromMinutes(2);
        FetchedMessage[] fetched =
            [.. await worker.FetchAsync(9, wait), .. await worker.FetchAsync(9, wait)];

        Assert.Equal(topics, fetched.Select(each => each.Message.Topic).Order());
        Assert.Empty(await worker.FetchAsync(9, TimeSpan.Zero));
        Assert.Equal(2, await worker.AcknowledgeAsync(fetched.Select(each => each.Token)));
        await IdleAsync(_hub);
    }

    [Fact]
    public async Task Every_message_is_handled_while_one_node_is_killed_and_topics_are_added()
    {
        var second = await Nodes.StartAsync("second", null, _hub);
        var options = Options with { WorkerTimeout = TimeSpan.FromSeconds(2) };
        var hanging = new GroupRig(_hub.Sites(), Group) { Before = (_, _) => _released.Task };
        await _rig.JoinAsync(_hub, "a", options);
        await hanging.JoinAsync(second, "b", options);
        for (var site = 0; site < 3; site++)
        {
            var topic = await _hub.CreateTopicAsync($"site/{site}");
            await _hub.ShareAsync(topic, second);
            await new GroupRig(topic, Group).DividedAsync(_hub, workers: 2);
            await _hub.PublishManyAsync(topic, GroupRig.Numbers(50 * site, 50));
        }

        await Nodes.KillAsync(second);
        await _hub.CreateTopicAsync("site/new", GroupRig.Numbers(150, 50));
        await IdleAsync(_hub);

        Assert.Equal(GroupRig.Numbers(0, 200), _rig.Messages.Distinct().Order());
    }

    private static Task IdleAsync(GossipNode hub) =>
        hub.Groups.WaitUntilIdleAsync(hub.Sites(), Group).WaitAsync(TimeSpan.FromMinutes(2));
}
