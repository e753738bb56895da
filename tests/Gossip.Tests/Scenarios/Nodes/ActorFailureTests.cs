using Gossip.Actors;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using static Gossip.Tests.Nodes.OrderScript;

namespace Gossip.Tests.Nodes;

/// <summary>What happens when a topic actor keeps failing on a message.</summary>
[Trait("Row", "G1")]
[Slow]
public sealed class ActorFailureTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outage_passes_without_an_operator_and_repeats_no_side_effect(
        bool isStateless)
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript { IsStateless = isStateless, OnMessage = FailOn("+y") };
        var book = await script.AttachAsync(node);
        string[] earlier = [.. Enumerable.Range(0, 250).Select(i => $"+{i}")];
        foreach (var some in earlier.Chunk(10))
        {
            await PublishAsync(node, string.Join(' ', some));
        }

        var receipt = await PublishAsync(node, "+x +y +z");
        var parked = await StatusAsync(node, status => status.Retries >= 3);

        Assert.Equal((TopicActorState.Parked, 25, 1), (parked.State, parked.Position, parked.Lag));
        Assert.Equal((26, 1), (parked.ParkedAt, parked.ParkedAtIndex));
        Assert.NotNull(parked.NextRetry);
        Assert.Equal("actor-parked", (await Assert.ThrowsAsync<GossipException>(
            () => node.WaitForActorAsync("book", receipt))).Code);

        script.OnMessage = _ => Task.CompletedTask;
        await StatusAsync(node, status => status is { State: TopicActorState.Running, Lag: 0 });
        Assert.Equal([.. earlier, "+x", "+y", "+z"], script.Effects);

        // Only the first restart replays earlier entries, and only those after a checkpoint.
        Assert.Equal(isStateless ? [] : earlier[200..], script.Replayed.Where(m => m != "+x"));
        Assert.Equal(isStateless ? 3 : 253, (await OpenOrdersAsync(book)).Split(' ').Length);
    }

    [Fact]
    public async Task An_actor_without_snapshots_stops_retrying_and_can_be_resumed()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript { HasNoSnapshots = true, OnMessage = FailOn("+b") };
        var book = await script.AttachAsync(node);
        await PublishAsync(node, "+a");
        await PublishAsync(node, "+b");

        var parked = await StatusAsync(
            node, status => status is { State: TopicActorState.Parked, NextRetry: null });
        await node.ResumeActorAsync(Cluster.Topic, "book", skip: true, default);

        Assert.Equal(FailureSeries.FullReplaysMax, parked.Retries);
        Assert.Equal("a", await OpenOrdersAsync(book));
        Assert.Equal(["+a"], script.Effects);
    }

    [Fact]
    public async Task An_operator_can_skip_a_message_while_a_retry_hangs()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript { OnMessage = FailOn("+a") };
        var book = await script.AttachAsync(node);
        await PublishAsync(node, "+a +b");
        await ParkedAsync(node);
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        script.OnMessage = text => text == "+a" && hangs.TrySetResult()
            ? new TaskCompletionSource().Task
            : Task.CompletedTask;
        await hangs.Task;

        await node.ResumeActorAsync(Cluster.Topic, "book", skip: true, default);

        Assert.Equal("b", await OpenOrdersAsync(book));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_policy_gives_up_only_the_message_that_fails(bool hasDeadLetters)
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var policy = hasDeadLetters
            ? FailurePolicy.DeadLetter("dead", TimeSpan.Zero)
            : FailurePolicy.Skip(TimeSpan.Zero);
        var script = new OrderScript
        {
            OnMessage = FailOn("+b"),
            Options = new() { OnFailure = policy },
        };
        var book = await script.AttachAsync(node);
        var receipt = await PublishAsync(node, "+a +b +c");

        await node.WaitForActorAsync("book", receipt);

        Assert.Equal("a c", await OpenOrdersAsync(book));
        Assert.Equal([new(1, 1)], node.Actors()[0].SkippedMessages.ToArray());
        Assert.Equal(hasDeadLetters, node.Find(new("dead")) is not null);
        if (hasDeadLetters)
        {
            var letter = await node.SubscribeAsync<OrderEvent>("dead").FirstAsync();
            Assert.Equal(new OrderPlaced("b"), letter.Value);
            Assert.Equal($"{receipt.Id[..^1]}1", letter.Headers["dead-letter-id"]);
            Assert.Equal("TimeoutException", letter.Headers["dead-letter-error"]);
        }
    }

    [Fact]
    public async Task A_message_that_leaves_no_room_for_a_copy_gets_a_dead_letter_without_content()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript
        {
            OnMessage = FailOn("+a"),
            Options = new() { OnFailure = FailurePolicy.DeadLetter("dead", TimeSpan.Zero) },
        };
        await script.AttachAsync(node);
        var message = Write("placed", "a");
        var padding = new string('x', (ProtocolLimits.PayloadListBytesMax / 3) - 180);
        var receipts = await node.PublishManyAsync(
            Topic, [message with { Headers = message.Headers.Add(new("padding", padding)) }]);

        await node.WaitForActorAsync("book", receipts[0]);

        var letter = await node.SubscribeAsync<byte[]>("dead").FirstAsync();
        Assert.Empty(letter.Value);
        Assert.Equal(receipts[0].Id, letter.Headers["dead-letter-id"]);
        Assert.Equal("too-large", letter.Headers["dead-letter-omitted"]);
    }

    [Fact]
    public async Task A_message_is_not_moved_to_a_topic_that_more_nodes_can_read()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var plans = (await node.Policies.CreateAsync("plans", new(), default)).Name;
        var dead = (await node.Policies.CreateAsync("dead", new(), default)).Name;
        using var stranger = P256Signer.Generate();
        await node.Policies.InviteAsync(dead, stranger.Self, new(), default);
        foreach (var target in new[] { "public", plans.Value, $"dead@{stranger.Self}" })
        {
            var refused = await Assert.ThrowsAsync<GossipException>(
                () => ScriptFor(target).AttachAsync(node, plans.Value));
            Assert.Equal("options-invalid", refused.Code);
        }

        await ScriptFor(dead.Value).AttachAsync(node, plans.Value);
        await PublishAsync(node, "+a", plans.Value);

        Assert.Contains($"{stranger.Self} can read it", (await ParkedAsync(node)).LastError);
        Assert.Empty(await node.ReadAsync(dead, 0, 10, default));
        await node.Policies.RevokeAsync(dead, stranger.Self, default);
        await StatusAsync(node, status => status is { State: TopicActorState.Running, Lag: 0 });
        Assert.Single(await node.ReadAsync(dead, 0, 10, default));
        Assert.NotNull(new TopicAudience(TopicScope.Global, null)
            .ScopeBeyond(new(TopicScope.Region, null)));

        static OrderScript ScriptFor(string target) => new()
        {
            OnMessage = FailOn("+a"),
            Options = new OrderScript().Options with
            {
                OnFailure = FailurePolicy.DeadLetter(target, TimeSpan.Zero),
            },
        };
    }

    /// <summary>A process that dies leaves the file as it was during the message.</summary>
    [Fact]
    public async Task A_message_that_ends_the_process_three_times_parks_its_actor()
    {
        await using var cluster = NewCluster(onDisk: true);
        var file = Path.Combine(cluster.DirectoryOf("a"), BookmarkFile.FileName);
        var script = new OrderScript
        {
            HasNoSnapshots = true,
            Options = new() { OnFailure = FailurePolicy.StayParked },
        };
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "+a");
        await PublishAsync(node, "+b +c +d");
        for (var death = 1; death <= 3; death++)
        {
            byte[] left = [];
            script.OnMessage = async text =>
                left = text == "+c" ? await File.ReadAllBytesAsync(file) : left;
            Assert.Equal("a b c d", await OpenOrdersAsync(await script.AttachAsync(node)));
            await cluster.StopAsync(node);
            await File.WriteAllBytesAsync(file, left);
            node = await cluster.StartAsync("a", null);
        }

        var book = await script.AttachAsync(node);
        var parked = await ParkedAsync(node);

        Assert.Equal((2, 1), (parked.ParkedAt, parked.ParkedAtIndex));
        Assert.Contains("The process ended 3 times", parked.LastError);
        Assert.Single(script.Effects, text => text == "+a");
        await node.ResumeActorAsync(Cluster.Topic, "book", skip: true, default);
        Assert.Equal("a b d", await OpenOrdersAsync(book));
    }

    [Fact]
    public async Task Kills_during_an_outage_do_not_count_against_the_message_that_waits()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "+a");
        var entry = (await node.ReadAsync(Cluster.Topic, 0, 1, default))[0];

        Assert.Throws<TopicActorFault>(() => KillFourTimes(_ => { }));
        KillFourTimes(waitsForDisk => waitsForDisk.AwaitNode());
        KillFourTimes(timesOut =>
        {
            timesOut.Leave(entry, isHandled: false, hadUnknownType: false);
            timesOut.Enter(entry);
        });

        void KillFourTimes(Action<Bookmark> beforeKill)
        {
            Bookmark.Slot file = default;
            for (var start = 0; start < 4; start++)
            {
                var bookmark = new Bookmark(file, slot => file = slot);
                bookmark.Enter(entry);
                beforeKill(bookmark);
            }
        }
    }

    [Fact]
    public void Retries_back_off_and_a_message_is_given_up_only_after_its_time()
    {
        var options = new TopicActorOptions { OnFailure = FailurePolicy.Skip(Seconds(60)) };
        var series = new FailureSeries(options, failuresMax: 3);
        var fault = new TopicActorFault(1, new TimeoutException()) { Entry = new(1, null!) };
        var (now, delays) = (TimeSpan.Zero, new List<double>());
        while (series.After(fault, true, now) is var next && next != FailureSeries.Reaction.GiveUp)
        {
            var delay = next == FailureSeries.Reaction.Restart ? TimeSpan.Zero : series.Delay;
            delays.Add(delay.TotalSeconds);
            now += delay;
        }

        Assert.Equal([0, 0, 1, 2, 4, 8, 16, 30], delays);
        Assert.Equal(
            FailureSeries.Reaction.ParkAndRetry,
            series.After(
                new(1, fault.InnerException!) { Entry = fault.Entry, WasReplaying = true }, true,
                now));
        Assert.Throws<ArgumentOutOfRangeException>(() => options with { RetryDelay = Seconds(0) });

        static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);
    }

    [Theory]
    [Row("G55")]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void By_default_a_message_is_given_up_after_twelve_hours(
        bool hasDeadLetters, bool hasSnapshots)
    {
        var policy = hasDeadLetters ? FailurePolicy.DeadLetter("dead") : FailurePolicy.Skip();
        var series = new FailureSeries(new() { OnFailure = policy }, failuresMax: 3);
        var fault = new TopicActorFault(1, new TimeoutException()) { Entry = new(1, null!) };
        var (now, delays) = (TimeSpan.Zero, new List<TimeSpan>());
        while (series.After(fault, hasSnapshots, now) is not FailureSeries.Reaction.GiveUp)
        {
            delays.Add(series.Delay);
            now += series.Delay;
        }

        Assert.InRange(now.TotalMinutes, 720, 721);
        Assert.Equal(hasSnapshots, delays.Max() <= TimeSpan.FromMinutes(1));

        // Without snapshots, each retry replays the whole topic.
        Assert.Equal(hasSnapshots, delays.Count > 25);
    }

    [Theory]
    [Row("G55")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_default_policy_waits_unless_the_failure_is_permanent(bool isPermanent)
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var script = new OrderScript
        {
            OnMessage = isPermanent
                ? text => text == "+b"
                    ? throw new PermanentFailureException("It is invalid.")
                    : Task.CompletedTask
                : FailOn("+b"),
            Options = new() { OnFailure = FailurePolicy.Skip() },
        };
        var book = await script.AttachAsync(node);
        var receipt = await PublishAsync(node, "+a +b +c");
        if (!isPermanent)
        {
            await ParkedAsync(node);
            script.OnMessage = _ => Task.CompletedTask;
        }

        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].State == TopicActorState.Running),
            () => "It stays parked.");
        await node.WaitForActorAsync("book", receipt);

        Assert.Equal(isPermanent ? "a c" : "a b c", await OpenOrdersAsync(book));
    }

    [Fact]
    public async Task A_caller_can_wait_for_a_message_that_another_node_published()
    {
        await using var cluster = NewCluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var receipt = await PublishAsync(a, "+a");
        var b = await cluster.StartAsync("b", null);
        var script = new OrderScript();
        await script.AttachAsync(b);
        await b.WaitForActorAsync("book", await PublishAsync(b, "+b"));

        var waiting = b.WaitForActorAsync("book", receipt);
        b.Discover(a.Address!);
        await waiting;

        Assert.Equal(["+b", "+a"], script.Effects);
        Assert.Equal("actor-unknown", (await Assert.ThrowsAsync<GossipException>(
            () => a.WaitForActorAsync("book", receipt))).Code);
    }

    private static Func<string, Task> FailOn(string message) =>
        text => text == message ? throw new TimeoutException() : Task.CompletedTask;

    private static Cluster NewCluster(bool onDisk) => new(new(), onDisk)
    {
        Tune = (_, o) => o with { Sizes = o.Sizes with { ActorFailuresMax = 1 } },
    };
}
