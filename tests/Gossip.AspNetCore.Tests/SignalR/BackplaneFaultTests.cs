using Gossip.Actors;
using Gossip.AspNetCore.SignalR.Instances;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>The backplane during partitions, restarts and pauses.</summary>
[Row("G40")]
[Slow]
public sealed class BackplaneFaultTests
{
    /// <summary>Separates old from new messages by more than any delay of a slow machine.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task A_client_that_connects_to_a_stopping_instance_is_disconnected()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        await using var client = new HubConnectionBuilder().WithUrl($"{a.Address}/chat").Build();

        a.BeginStop();

        // The server can close the connection before the client has finished its start.
        await client.StartAsync().ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
            | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await BackplaneRig.UntilAsync(
            () => client.State == HubConnectionState.Disconnected, "The client is disconnected.");
        Assert.True(a.Backplane.Hubs.HaveHadClients);
    }

    [Fact]
    public async Task After_a_partition_each_client_gets_what_was_sent_while_it_was_there()
    {
        await using var rig = new BackplaneRig();
        rig.ClockErrors["a"] = TimeSpan.FromHours(3);
        rig.ClockErrors["b"] = TimeSpan.FromHours(-3);
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var early = await b.ConnectAsync();

        rig.Isolate(b.Node);
        await a.Chat.Clients.All.SayAsync("old");
        await a.Chat.Clients.Group("red").SayAsync("old-red");
        var joining = a.Chat.Groups.AddToGroupAsync(early.Id, "blue");
        rig.Clock.Skip(Pause);
        var late = await b.ConnectAsync();
        await b.Chat.Groups.AddToGroupAsync(early.Id, "red");
        await a.Chat.Clients.All.SayAsync("new");
        await a.Chat.Clients.Group("red").SayAsync("new-red");
        await a.Chat.Clients.Group("blue").SayAsync("blue");
        rig.Clock.Skip(Pause);
        Assert.False(joining.IsCompleted);
        rig.Heal(b.Node);

        await joining.WaitAsync(HubClient.Deadline);
        await early.ExpectAsync("old", "new", "new-red", "blue");
        await late.ExpectAsync("new");
    }

    [Fact]
    public async Task A_new_instance_does_not_replay_the_messages_of_running_or_dead_ones()
    {
        await using var rig = new BackplaneRig();
        var running = await rig.StartAsync("a");
        var dead = await rig.StartAsync("b");
        var witness = await running.ConnectAsync();

        // A node fetches only what is published after it has joined the topic.
        var node = await rig.StartNodeAsync("c");
        rig.Isolate(node);
        await node.ResolveStartAsync(BackplaneRig.Topic, StartAt.Now);
        await dead.Chat.Clients.All.SayAsync("of the dead");
        await witness.ExpectAsync("of the dead");
        await running.Chat.Clients.All.SayAsync("of the running");
        await rig.KillAsync(dead);
        rig.Clock.Skip(Pause);

        // The client is there before the old messages arrive.
        var client = await (await rig.StartAsync(node)).ConnectAsync();
        await running.Chat.Clients.All.SayAsync("new");
        rig.Heal(node);
        await client.ExpectAsync("new");

        rig.Clock.Skip(BackplaneRig.InstanceTimeout + TimeSpan.FromMinutes(1));
        await BackplaneRig.UntilAsync(
            () => rig.Log.With("ended before this instance") is not [], "the old ones are dropped");
        await running.Chat.Clients.All.SayAsync("end");
        await client.ExpectAsync("end");
    }

    [Fact]
    public async Task Clients_that_may_have_missed_expired_messages_reconnect_and_others_stay()
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with
            {
                Retention = new()
                {
                    Topics = [new(BackplaneRig.Topic) { Keep = Pause, BytesMax = 1 << 20 }],
                },
            },
        };
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var ofSender = await a.ConnectAsync();
        var cutOff = await b.ConnectAsync();

        rig.Isolate(b.Node);
        await a.Chat.Clients.All.SayAsync("lost");
        await OverflowAsync(a);
        rig.Clock.Skip(Pause);
        var late = await b.ConnectAsync();
        rig.Heal(b.Node);

        await cutOff.ExpectAsync(HubClient.Reconnected);
        await a.Chat.Clients.All.SayAsync("end");
        await cutOff.ExpectAsync("end");
        await late.ExpectAsync("end");
        await ofSender.ExpectAsync("lost", "end");
        Assert.Single(rig.Log.With("1 connections that may have missed them"));
        Assert.Contains(b.Node.Status().Problems, p => p.Code == SignalRProblemCodes.MessagesLost);
    }

    [Fact]
    public async Task A_sender_whose_clock_has_stood_still_reaches_new_clients()
    {
        await using var rig = new BackplaneRig();
        var paused = await rig.StartAsync("a", clock: TimeProvider.System);
        var b = await rig.StartAsync("b");

        rig.Clock.Skip(Pause);
        var client = await b.ConnectAsync();
        await paused.Chat.Clients.All.SayAsync("new");

        await client.ExpectAsync("new");
    }

    [Fact]
    public async Task An_instance_that_starts_cut_off_does_not_claim_to_have_changed_a_group()
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with
            {
                Bootstrap = ["unreachable:1"],
                Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(100) },
            },
        };
        var alone = await rig.StartAsync("a");

        await Assert.ThrowsAsync<IOException>(() => alone.Chat.Groups
            .RemoveFromGroupAsync("elsewhere", "red").WaitAsync(HubClient.Deadline));
    }

    [Fact]
    public async Task Calls_for_the_clients_of_a_lost_instance_fail_and_leave_nothing_behind()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var client = await b.ConnectAsync();
        client.LeaveUnanswered();
        var asking = a.Chat.Clients.Client(client.Id).InvokeAsync<int>("Wait", default);
        await client.ExpectAsync("Wait");
        await a.Chat.Groups.AddToGroupAsync(client.Id, "red");

        rig.Isolate(b.Node);
        var joining = a.Chat.Groups.AddToGroupAsync(client.Id, "blue");

        // A message that was on its way at the cut renews its sender once more.
        await BackplaneRig.UntilAsync(
            () =>
            {
                rig.Clock.Skip(BackplaneRig.InstanceTimeout / 50);
                return rig.Log.With("has been silent").Length >= 2 && b.Backplane.Results.IsEmpty;
            },
            "both instances give up");
        await FailsAsync(asking);
        await FailsAsync(joining);

        static Task FailsAsync(Task call) =>
            Assert.ThrowsAsync<IOException>(() => call.WaitAsync(HubClient.Deadline));
    }

    [Fact]
    public async Task A_call_fails_if_its_instance_has_ended_before_its_acceptance_is_handled()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        rig.Isolate(b.Node);
        var ended = new Sender(run: 7, "killed") { State = SenderState.Ended };

        var call = a.Backplane.Calls.AskAsync(new("1", CallKind.Invoke, "hub", "client"), default);
        a.Backplane.Calls.Accept(ended, new("1", ReplyKind.Accepted));

        await Assert.ThrowsAsync<IOException>(() => call.WaitAsync(HubClient.Deadline));
    }

    /// <summary>Sends to nobody until the topic has deleted everything that was sent before.
    /// </summary>
    private static async Task OverflowAsync(WebInstance sender)
    {
        await sender.Backplane.Outbox.PostUncounted(new Heartbeat()).Published;
        var end = await sender.Node.ResolveStartAsync(BackplaneRig.Topic, StartAt.Now);
        await Cluster.UntilAsync(
            async () =>
            {
                await sender.Chat.Clients.Group("nobody").SayAsync(new('x', 100_000));
                var oldest =
                    await sender.Node.SubscribeAsync<byte[]>(BackplaneRig.Topic).FirstAsync();
                return oldest.Position.Position > end.Position.Position;
            },
            () => "the topic has deleted its oldest messages");
    }
}
