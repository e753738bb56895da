using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Pausing and resuming consumer groups on real nodes.</summary>
[Row("G58")]
[Slow]
public sealed class PauseTests
{
    private const string Topic = "news";
    private const string Group = "invoicing";

    private readonly GroupRig _rig = new();

    [Fact]
    public async Task A_pause_lets_a_handler_finish_outlasts_all_nodes_and_loses_nothing()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        TaskCompletionSource began = new(), mayEnd = new();
        _rig.Before = (_, _) =>
        {
            began.TrySetResult();
            return mayEnd.Task;
        };
        await _rig.JoinAsync(a, "a");
        await _rig.PublishAsync(a, "running");
        await began.Task;
        await _rig.DividedAsync(b, 1);

        var pausing = b.Groups.PauseAsync(Topic, Group);
        await _rig.UntilAsync(b, status => status.Workers is [{ State: "pausing" }]);
        Assert.False(pausing.IsCompletedSuccessfully && await pausing);
        mayEnd.SetResult();
        Assert.True(await pausing);
        Assert.Equal(["running"], _rig.Messages);

        await _rig.PublishAsync(a, GroupRig.Numbers(0, 100));
        await cluster.StopAsync(b);
        await cluster.StopAsync(a);
        a = await cluster.StartAsync("a", null);
        await _rig.JoinAsync(a, "a");
        var c = await cluster.StartAsync("c", null, a);
        await _rig.UntilAsync(c, status => status.Lag > 0);
        await _rig.JoinAsync(c, "c");
        await _rig.UntilAsync(c, status =>
            status is { IsPaused: true, Workers: [{ State: "paused" }, { State: "paused" }] });
        Assert.Equal(NodeProblemCodes.GroupPaused, Assert.Single(c.Status().Notices).Code);
        Assert.DoesNotContain(c.Status().Problems, problem => problem.Subject == Group);
        Assert.Single(_rig.Handled);

        Assert.True(await c.Groups.ResumeAsync(Topic, Group));
        await _rig.FinishedAsync(101, a, c);
        Assert.Equal([.. GroupRig.Numbers(0, 100), "running"], _rig.Messages.Order());
        Assert.Empty(c.Status().Notices);
    }

    [Fact]
    public async Task An_idle_slot_takes_no_message_until_it_is_resumed_and_after_each_restart()
    {
        await using var cluster = new Cluster();
        var blue = await cluster.StartAsync("blue", null);
        await _rig.JoinAsync(blue, "blue");
        var green = await StartGreenAsync();

        // Resuming the group does not resume the slot.
        Assert.True(await blue.Groups.PauseAsync(Topic, Group));
        Assert.True(await blue.Groups.ResumeAsync(Topic, Group));
        await HandleAsync(0, "blue");

        Assert.True(await blue.Groups.ResumeAsync(Topic, Group, "green"));
        Assert.True(await green.Groups.PauseAsync(Topic, Group, $"{blue.Did}"));
        await HandleAsync(100, "green");

        await cluster.StopAsync(green);
        green = await StartGreenAsync();
        Assert.Contains("All its workers are paused", Assert.Single(_rig.StatusOf(blue)!.Notices));
        Assert.True(await green.Groups.ResumeAsync(Topic, Group, "blue"));
        await HandleAsync(200, "blue");

        async Task<GossipNode> StartGreenAsync()
        {
            var node = await cluster.StartAsync(
                "green", options => options with { StartWorkersPaused = true }, blue);
            await _rig.JoinAsync(node, "green");
            foreach (var each in new[] { blue, node })
            {
                await _rig.UntilAsync(
                    each, status => status.Workers is [_, { Name: "green", State: "paused" }]);
            }

            return node;
        }

        async Task HandleAsync(int first, string worker)
        {
            await _rig.PublishAsync(blue, GroupRig.Numbers(first, 100));
            await _rig.FinishedAsync(first + 100, blue);
            Assert.Equal(
                GroupRig.Numbers(first, 100).Select(number => (worker, number)),
                _rig.Handled.Skip(first).Order());
        }
    }

    [Theory]
    [InlineData(true, "working")]
    [InlineData(false, "paused")]
    public async Task The_worker_of_a_pattern_follows_its_last_decision_in_a_new_topic(
        bool startsPaused, string state)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var (one, two) = ($"sites/one@{node.Did}", $"sites/two@{node.Did}");
        await node.Policies.CreateAsync("sites/one", new());
        await new GroupRig($"sites/*@{node.Did}").JoinAsync(
            node, "a", GroupRig.Options with { StartPaused = startsPaused });
        await (startsPaused
            ? node.Groups.ResumeAsync(one, Group, "a")
            : node.Groups.PauseAsync(one, Group, "a"));

        await node.Policies.CreateAsync("sites/two", new());

        await new GroupRig(two).UntilAsync(
            node, status => status.Workers is [var only] && only.State == state);
    }

    [Fact]
    public async Task A_pause_in_a_memory_topic_says_that_messages_expire()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await new GroupRig("memory:ticks").JoinAsync(node, "a");

        await node.Groups.PauseAsync("memory:ticks", Group);

        Assert.Contains("until they expire", Assert.Single(node.Status().Notices).Message);
    }

    [Fact]
    public async Task A_name_that_two_workers_have_pauses_neither()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", options => options with { NodeName = "host" });
        var b = await cluster.StartAsync("b", options => options with { NodeName = "host" }, a);
        await _rig.JoinAsync(a, "a");
        await _rig.JoinAsync(b, "b");
        await _rig.DividedAsync(a, 2);

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => a.Groups.PauseAsync(Topic, Group, "host"));

        Assert.Equal(GossipErrorCodes.WorkerUnknown, refusal.Code);
        Assert.Contains($"{b.Did}", refusal.Message);
        Assert.Empty(a.Groups.ViewOf(Topic, Group)!.State.Pauses.All);
    }

    [Fact]
    public async Task Messages_without_a_worker_are_a_notice_until_one_starts()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await using (await _rig.JoinAsync(node, "a"))
        {
            await _rig.DividedAsync(node, 1);
        }

        Assert.Empty(node.Status().Notices);
        await _rig.PublishAsync(node, "waits");
        await _rig.UntilAsync(node, status => status.Notices.Count == 1);
        var notice = Assert.Single(node.Status().Notices);
        Assert.Equal(
            (NodeProblemCodes.GroupNoWorkers, Topic, Group),
            (notice.Code, notice.Topic, notice.Subject));
        Assert.Empty(node.Status().Problems);

        await _rig.JoinAsync(node, "a");
        await _rig.FinishedAsync(1, node);
        Assert.Empty(node.Status().Notices);
    }
}
