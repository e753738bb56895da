using Gossip.Actors;
using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>Checks delays and expiry on real nodes, for which the tests skip time.</summary>
[Row("G31")]
[Slow]
public sealed class DelayedMessageTests : IAsyncLifetime, IDisposable
{
    private const string Topic = "news";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly PublishOptions Later = new() { Delay = Hour };
    private static readonly PublishOptions Reminder = Later with { MessageId = "reminder" };

    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(2));
    private readonly ShiftedClock _clock = new();
    private readonly LoggedWarnings _logs = new();
    private Cluster _cluster = null!;

    public Task InitializeAsync()
    {
        _cluster = new() { Time = _ => _clock, Logs = _logs };
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _stop.Dispose();
        _logs.Dispose();
    }

    [Fact]
    public async Task A_batch_is_published_in_the_order_of_its_due_times_and_not_before()
    {
        var node = await StartAsync("a");
        var receipts = await node.PublishBatchAsync(Topic,
        [
            OutgoingMessage.Of("last") with { Delay = 3 * Hour, TimeToLive = Hour, Subject = "s" },
            .. "54321".Select(id => OutgoingMessage.Of($"{id}") with { MessageId = $"{id}" }),
            OutgoingMessage.Of("now") with { Delay = TimeSpan.Zero },
        ], Later);
        Assert.Null(receipts[^1].DueAt);
        Assert.Equal(["now"], await Cluster.ReadAllAsync(node));

        _clock.Skip(Hour);
        await WaitForSchedulesAsync(node, 1);
        Assert.Equal(["now", "5", "4", "3", "2", "1"], await Cluster.ReadAllAsync(node));

        _clock.Skip(2 * Hour);
        var last = await node.SubscribeAsync<string>(Topic).Skip(6).FirstAsync(_stop.Token);
        Assert.Equal(("last", "s", receipts[0].Id), (last.Value, last.Subject, last.MessageId));
        Assert.Equal(receipts[0].DueAt + Hour, last.ExpiresAt);
    }

    [Fact]
    public async Task A_retry_keeps_the_first_due_time_and_publishes_nothing_twice()
    {
        var node = await StartAsync("a");
        var first = await node.PublishAsync(Topic, "a", Reminder);
        _clock.Skip(Hour / 2);

        Assert.Equal(first.DueAt, (await node.PublishAsync(Topic, "a", Reminder)).DueAt);
        await AssertFailsAsync("message-id-conflict", node.PublishAsync(Topic, "b", Reminder));
        await AssertFailsAsync(
            "delay-invalid", node.PublishAsync(Topic, "b", Later with { Key = new("k") }));

        _clock.Skip(Hour / 2);
        var message = await ReadFirstAsync(node);
        var retry = await node.PublishAsync(Topic, "a", Reminder);
        Assert.Equal((message.Id, null), (retry.Id, retry.DueAt));
        Assert.False(await node.CancelDelayedAsync(Topic, "reminder"));
    }

    [Fact]
    public async Task Schedules_and_cancellations_survive_a_restart()
    {
        var node = await StartAsync("a");
        await node.PublishAsync(Topic, "canceled", Reminder);
        Assert.True(await node.CancelDelayedAsync(Topic, "reminder"));
        var row = node.Serialize(
            Topic, OutgoingMessage.Of("kept") with { Delay = Hour, MessageId = "reminder" });
        Assert.NotNull((await node.PublishBatchAsync(Topic, [OutgoingMessage.Of(row)]))[0].DueAt);
        await _cluster.StopAsync(node);

        _clock.Skip(Hour);
        node = await StartAsync("a");

        Assert.Equal("kept", (await ReadFirstAsync(node)).Value);
    }

    [Fact]
    public async Task A_node_that_never_met_the_scheduling_one_publishes_its_message()
    {
        var a = await StartAsync("a");
        var b = await StartAsync("b", a);
        var receipt = await a.PublishAsync(Topic, "a", Later with { Acks = Acks.Peers(1) });
        Assert.Equal([$"{b.Did}"], receipt.Holders);
        await _cluster.KillAsync(a);
        var c = await _cluster.StartAsync("c", WaitBrieflyAlone, b);
        await WaitForSchedulesAsync(c, 1);
        await c.WaitForCatchUpAsync(_stop.Token);
        await _cluster.KillAsync(b);

        _clock.Skip(2 * Hour);

        Assert.Equal($"{c.Did}", (await ReadFirstAsync(c)).Author);
    }

    [Fact]
    public async Task A_node_that_was_down_learns_of_a_cancellation_before_it_publishes()
    {
        var b = await StartAsync("b");
        var a = await StartAsync("a", b);
        await a.PublishAsync(Topic, "canceled", Reminder with { Acks = Acks.Peers(1) });
        await WaitForSchedulesAsync(b, 1);
        await _cluster.StopAsync(a);
        Assert.True(await b.CancelDelayedAsync(Topic, "reminder"));

        _clock.Skip(2 * Hour);
        a = await StartAsync("a", b);
        await a.PublishAsync(Topic, "end", Later with { Delay = TimeSpan.FromMilliseconds(1) });

        Assert.Equal("end", (await ReadFirstAsync(a)).Value);
        await WaitForSchedulesAsync(b, 0);
    }

    [Fact]
    public async Task Publishing_an_outdated_schedule_does_not_delete_its_replacement()
    {
        var a = await StartAsync("a");
        var b = await StartAsync("b");
        await a.PublishAsync(Topic, "outdated", Reminder);
        await b.CancelDelayedAsync(Topic, "reminder");
        await b.PublishAsync(Topic, "replacement", Reminder with { Delay = 72 * Hour });
        _clock.Skip(2 * Hour);
        await WaitForSchedulesAsync(a, 0);

        a.Discover(b.Address!);

        await WaitForSchedulesAsync(a, 1);
        _clock.Skip(72 * Hour);
        var second = await a.SubscribeAsync<string>(Topic).Skip(1).FirstAsync(_stop.Token);
        Assert.Equal("replacement", second.Value);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Only_members_that_may_write_get_schedules(bool isMember, bool isWriter)
    {
        var peer = await StartAsync("peer");
        var owner = await _cluster.StartAsync(
            "owner", o => o with { Members = [isMember ? peer.Did : Some.Author(1)] }, peer);
        var topic = await ShareTopicAsync(owner, peer, isWriter);
        var schedules = CompanionTopics.SchedulesOf(owner.GetTopic(new(topic)).Id);
        await owner.PublishAsync(topic, "secret", Later);

        await peer.JoinAsync(schedules);
        await owner.PublishAsync(topic, "sync", new PublishOptions { Acks = Acks.Peers(1) });
        await Cluster.CompareAsync(owner, 1);

        Assert.Empty((await owner.TopicsAsync()).Single(t => t.Id == schedules.Id).Lags);
        Assert.Equal(0, peer.NewestOf(schedules.Name));
        await AssertFailsAsync("topic-reserved", peer.PublishAsync(schedules.Name.Value, "x"));
        if (!isWriter)
        {
            await AssertFailsAsync("write-refused", peer.PublishAsync(topic, "x", Later));
            await AssertFailsAsync("write-refused", peer.CancelDelayedAsync(topic, "x"));
            return;
        }

        // Like a site of a fleet, it keeps its own schedules.
        await peer.PublishAsync(topic, "own", Later with { Delay = TimeSpan.FromMilliseconds(1) });
        var own = await owner.SubscribeAsync<string>(topic).Skip(1).FirstAsync(_stop.Token);
        Assert.Equal(("own", $"{peer.Did}"), (own.Value, own.Author));
    }

    [Fact]
    public async Task The_schedule_of_a_revoked_writer_is_reported_and_not_published()
    {
        var owner = await _cluster.StartAsync("owner", WaitBrieflyAlone);
        var writer = await StartAsync("writer", owner);
        var topic = await ShareTopicAsync(owner, writer, isWriter: true);
        await writer.PublishAsync(topic, "revoked", Reminder with { Acks = Acks.Peers(1) });
        await _cluster.StopAsync(writer);
        await owner.Policies.RevokeAsync(new(topic), writer.Did);
        await owner.PublishAsync(topic, "allowed", Later with { Delay = 2 * Hour });

        _clock.Skip(2 * Hour);

        Assert.Equal("allowed", (await ReadFirstAsync(owner, topic)).Value);
        await WaitForWarningAsync(owner, "may no longer write");
    }

    [Fact]
    public async Task An_owner_does_not_sign_a_checkpoint_from_a_schedule()
    {
        var node = await StartAsync("a");
        var topic = await node.Policies.CreateAsync("owned", new());
        var headers = new Dictionary<string, string> { [Payload.CheckpointHeader] = "cart/1" };
        await node.PublishAsync(topic.Name.Value, "allowed", Later);
        await AssertFailsAsync(
            "delay-invalid",
            node.PublishAsync(topic.Name.Value, "x", Later with { Headers = headers }));

        // Another writer could leave out that check.
        headers[Payload.MessageIdHeader] = "unchecked";
        headers[Payload.DueHeader] = "1";
        var write = Schedule.CreateWrite(new Payload(default, [.. headers]), 0);
        var values = await node.OpenLatestAsync(CompanionTopics.SchedulesOf(topic.Id).Name.Value);
        await values.WriteAsync([write], PublishOptions.ForSchedules);

        await WaitForWarningAsync(node, "cannot have the header 'checkpoint'");
        _clock.Skip(2 * Hour);
        Assert.Equal("allowed", (await ReadFirstAsync(node, topic.Name.Value)).Value);
    }

    [Fact]
    public async Task Of_two_schedules_with_one_version_the_winner_keeps_its_own_due_time()
    {
        var node = await StartAsync("a");
        await node.PublishAsync(Topic, "loser", Reminder);
        await node.PublishAsync(Topic, "second", new PublishOptions { Delay = 2 * Hour });
        var schedules = CompanionTopics.SchedulesOf(node.GetTopic(new(Topic)).Id);
        var values = await node.OpenLatestAsync(schedules.Name.Value);
        var loser = (await values.GetAsync("reminder"))!;
        var headers = new Dictionary<string, string>(loser.Headers)
        {
            [Payload.DueHeader] = $"{(_clock.GetUtcNow() + (5 * Hour)).ToUnixTimeMilliseconds()}",
        };
        var winner = OutgoingMessage.Of("winner"u8.ToArray()) with { Headers = headers };
        await values.WriteAsync(
            [LatestWrite.Put("reminder", winner) with { Version = loser.Version }],
            PublishOptions.ForSchedules);

        _clock.Skip(3 * Hour);
        Assert.Equal("second", (await ReadFirstAsync(node)).Value);

        _clock.Skip(3 * Hour);
        await WaitForSchedulesAsync(node, 0);
    }

    [Fact]
    public async Task A_schedule_outlives_the_rotation_of_its_key()
    {
        var node = await StartAsync("a");
        var topic = (await node.Policies.CreateAsync("owned", new())).Name.Value;
        await node.PublishAsync(topic, "a", Later);
        await node.RotateKeyAsync();
        await _cluster.StopAsync(node);

        _clock.Skip(2 * Hour);
        var rotated = await StartAsync("a");

        Assert.NotEqual($"{node.Did}", (await ReadFirstAsync(rotated, topic)).Author);
    }

    [Fact]
    public async Task A_message_that_is_refused_is_reported_until_canceled_and_blocks_no_other()
    {
        var node = await StartAsync("a");
        await node.PublishManyAsync(Topic, ["refused", "second"], Reminder);
        await node.PublishAsync(Topic, "took the id", Reminder with { Delay = null });

        _clock.Skip(Hour);

        await WaitForSchedulesAsync(node, 1);
        Assert.Equal(["took the id", "second"], await Cluster.ReadAllAsync(node));
        Assert.Single(_logs.With("'reminder' cannot be published"));
        await WaitForWarningAsync(node, "gossip delayed cancel news reminder");
        Assert.True(await node.CancelDelayedAsync(Topic, "reminder"));
        await Cluster.UntilAsync(
            () => Task.FromResult(node.TopicWarnings() is []), () => "it is degraded");
    }

    [Fact]
    public async Task Schedules_are_left_with_their_topic_and_not_without_it()
    {
        var node = await StartAsync("a");
        await node.PublishAsync("spare", "left", Later);
        var schedules = CompanionTopics.SchedulesOf(node.GetTopic(new("spare")).Id).Name;

        await AssertFailsAsync("removal-refused", node.LeaveTopicAsync(schedules.Value, true));
        await AssertFailsAsync("force-required", node.LeaveTopicAsync("spare"));
        await node.LeaveTopicAsync("spare", force: true);

        Assert.Null(node.Find(schedules));
        await node.PublishAsync("spare", "new", Later);
        _clock.Skip(Hour);
        Assert.Equal("new", (await ReadFirstAsync(node, "spare")).Value);
    }

    [Fact]
    public async Task A_retry_does_not_extend_the_time_to_live()
    {
        var node = await StartAsync("a");
        var options = new PublishOptions { TimeToLive = Hour, MessageId = "offer" };
        var first = await node.PublishAsync(Topic, "offer", options);
        Assert.Equal("offer", (await ReadFirstAsync(node)).Value);

        _clock.Skip(Hour);

        Assert.Equal(first.Id, (await node.PublishAsync(Topic, "offer", options)).Id);
        await node.PublishAsync(Topic, "b", new PublishOptions { TimeToLive = TimeSpan.MaxValue });
        Assert.Equal("b", (await ReadFirstAsync(node)).Value);
    }

    [Fact]
    public async Task A_dead_letter_outlives_its_message_and_a_handler_can_schedule()
    {
        var node = await StartAsync("a");
        await node.PublishAsync(Topic, "offer", new PublishOptions { TimeToLive = Hour });
        await using var worker = await node.Groups.JoinAsync<string>(
            Topic, "g",
            async (_, stop) =>
            {
                await node.PublishAsync("reminders", "once", Later, stop);
                throw new IOException();
            },
            new() { RunOnOneNode = true, JoinTimeout = TimeSpan.Zero, MaxAttempts = 2 });
        var letters = new GroupId(node.GetTopic(Cluster.Topic).Id, "g")
            .DeadLetterTopic(false).Name.Value;

        Assert.Null((await ReadFirstAsync(node, letters)).ExpiresAt);
        await WaitForSchedulesAsync(node, 1, "reminders");
        _clock.Skip(Hour);
        Assert.Equal("once", (await ReadFirstAsync(node, "reminders")).Value);
        var retry = await node.Groups.RetryDeadLettersAsync(Topic, "g");
        Assert.Equal((0, 1), (retry.SentBack, retry.Unavailable));
    }

    [Fact]
    public async Task A_key_replaces_cancels_and_can_be_used_again()
    {
        var node = await StartAsync("a");
        var timer = Later with { DelayKey = "s1" };
        await node.PublishAsync(Topic, "replaced", timer);
        await node.PublishAsync(Topic, "canceled", timer with { DelayKey = "s2" });
        Assert.True(await node.CancelDelayedAsync(Topic, "s2"));
        var receipt = await node.PublishAsync(Topic, "silent", timer with { Delay = 2 * Hour });
        await node.PublishAsync(Topic, "other", timer with { DelayKey = "s2" });

        _clock.Skip(Hour);
        await WaitForSchedulesAsync(node, 1);
        Assert.Equal(["other"], await Cluster.ReadAllAsync(node));
        _clock.Skip(Hour);
        await WaitForSchedulesAsync(node, 0);
        Assert.False(await node.CancelDelayedAsync(Topic, "s1"));
        await node.PublishAsync(Topic, "replaced", timer);
        await node.PublishAsync(Topic, "silent", timer with { Delay = null });
        await WaitForSchedulesAsync(node, 0);

        var all = await node.SubscribeAsync<string>(Topic).Take(3).ToListAsync(_stop.Token);
        Assert.Equal(["other", "silent", "silent"], all.Select(message => message.Value));
        Assert.Equal("s1", receipt.Id);
        Assert.Equal(["content-type", "message-id"], all[2].Headers.Keys.Order());
        Assert.Empty(_logs.With("DelayKey"));
    }

    [Fact]
    [Quick]
    public async Task Another_member_replaces_a_timer_and_publishes_it_alone()
    {
        var first = await StartAsync("a");
        var second = await StartAsync("b", first);
        var timer = Later with { DelayKey = "s1", Acks = Acks.Peers(1) };
        await first.PublishAsync(Topic, "replaced", timer);

        await second.PublishAsync(Topic, "silent", timer with { Delay = TimeSpan.Zero });

        await WaitForSchedulesAsync(first, 0);
        Assert.Equal("silent", (await ReadFirstAsync(first)).Value);
    }

    [Fact]
    public void A_replacement_beats_the_deletion_of_a_schedule_from_a_clock_that_is_ahead()
    {
        var now = DateTimeOffset.UnixEpoch;
        var fired = new Schedule(new("s1", default) { Version = 1000 });

        var next = Schedule.VersionAfter(fired.Version, LatestWrite.VersionAt(now));
        Assert.True(next > fired.CreateDeletion().Version);
    }

    [Fact]
    public async Task A_timer_that_is_set_again_by_its_id_causes_a_warning()
    {
        var node = await StartAsync("a");
        await node.PublishAsync(Topic, "silent", Reminder);
        _clock.Skip(Hour);
        await WaitForSchedulesAsync(node, 0);

        await node.PublishAsync(Topic, "silent", Reminder);

        Assert.Single(_logs.With("use a DelayKey"));
        var key = Later with { DelayKey = "s1" };
        await AssertFailsAsync("delay-invalid", node.PublishManyAsync(Topic, ["a", "b"], key));
        await AssertFailsAsync(
            "delay-invalid", node.PublishAsync(Topic, "a", key with { DelayKey = "" }));
    }

    [Fact]
    [Row("G54")]
    public async Task An_infinite_delay_is_refused_and_leaves_the_timer_to_be_canceled()
    {
        var node = await StartAsync("a");
        var timer = Later with { DelayKey = "s1" };
        await node.PublishAsync(Topic, "silent", timer);

        foreach (var never in new[] { Timeout.InfiniteTimeSpan, TimeSpan.MaxValue })
        {
            await AssertFailsAsync(
                "delay-invalid", node.PublishAsync(Topic, "never", timer with { Delay = never }));
        }

        Assert.True(await node.CancelDelayedAsync(Topic, "s1"));
    }

    private static GossipOptions WaitBrieflyAlone(GossipOptions options) => options with
    {
        Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(250) },
    };

    private static async Task<string> ShareTopicAsync(
        GossipNode owner, GossipNode peer, bool isWriter)
    {
        var topic = await owner.Policies.CreateAsync("owned", new());
        await owner.Policies.InviteAsync(topic.Name, peer.Did, new() { Writes = isWriter });
        await peer.JoinAsync(topic);
        await Cluster.UntilAsync(
            async () => (await peer.TopicsAsync()).Any(t => t.Policy?.Members.Length > 0),
            () => "the invitation has not arrived");
        return topic.Name.Value;
    }

    private static async Task AssertFailsAsync(string code, Task call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<GossipException>(() => call)).Code);

    private static Task WaitForSchedulesAsync(GossipNode node, int count, string topic = Topic) =>
        Cluster.UntilAsync(
            async () => count == (await node.DelayedMessages
                .ListAsync(node.GetTopic(new(topic)), null, 100, default)).Length,
            () => $"the node does not have {count} schedules");

    private static Task WaitForWarningAsync(GossipNode node, string text) => Cluster.UntilAsync(
        () => Task.FromResult(node.TopicWarnings()
            .Any(warning => warning.Contains(text, StringComparison.Ordinal))),
        () => string.Join(' ', node.TopicWarnings()));

    private Task<GossipNode> StartAsync(string name, params GossipNode[] bootstrap) =>
        _cluster.StartAsync(name, null, bootstrap);

    private ValueTask<Message<string>> ReadFirstAsync(GossipNode node, string topic = Topic) =>
        node.SubscribeAsync<string>(topic).FirstAsync(_stop.Token);
}
