using System.Diagnostics.Metrics;
using System.Text;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Hosting;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Groups;

/// <summary>The API of consumer groups, on one real node.</summary>
[Row("G23")]
[Slow]
public sealed class ConsumerGroupTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly GroupRig _rig = new();

    [Fact]
    [Quick]
    public async Task A_failing_message_becomes_a_dead_letter_and_is_sent_back_without_a_copy()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var attempts = 0;
        _rig.Before = (text, _) => text == "bad" && ++attempts <= 3
            ? throw new IOException("The disk is on fire.")
            : Task.CompletedTask;
        var key = new PublishOptions { PartitionKey = "customer-1" };
        await node.PublishManyAsync("news", ["before", "bad", "after"], key);
        await _rig.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = 3 });
        await _rig.FinishedAsync(2, node);

        var status = _rig.StatusOf(node)!;
        Assert.Equal((1L, 3), (status.DeadLetters, attempts));
        var letter = await node.SubscribeAsync<string>(status.DeadLetterTopic).FirstAsync();
        Assert.Equal(
            ("bad", "IOException: The disk is on fire.", "3", "customer-1"),
            (letter.Value, letter.Headers["dead-letter-error"],
                letter.Headers["dead-letter-attempts"], letter.Headers["partition-key"]));
        var metrics = Measure(node);
        Assert.Equal(
            (2L, 3L, 1L, 64L),
            (metrics["handled"], metrics["failed"], metrics["dead.letters"], metrics["buckets"]));

        Assert.Equal(new(1, 0, false), await SendBackAsync());
        await _rig.FinishedAsync(3, node);
        Assert.Equal(new(0, 0, false), await SendBackAsync());
        Assert.Equal(["before", "after", "bad"], _rig.Messages);
        Assert.Equal(0, _rig.StatusOf(node)!.DeadLetters);
        Assert.Equal(3, (await Cluster.ReadAllAsync(node)).Count);

        Task<DeadLetterRetry> SendBackAsync() =>
            node.Groups.RetryDeadLettersAsync("news", "invoicing");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_message_that_is_erased_after_it_was_read_is_neither_retried_nor_copied(
        int maxAttempts)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var key = new PublishOptions { PartitionKey = "customer-1" };
        await node.PublishAsync("news", "bad", key);
        var entries = await node.ReadAsync(new("news"), 0, 10, default);
        var attempts = 0;
        _rig.Before = async (text, token) =>
        {
            if (text == "bad")
            {
                attempts++;
                await node.EraseAsync(entries[0].Entry.Id, token);
                await node.PublishAsync("news", "after", key, token);
                throw new IOException();
            }
        };
        await _rig.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = maxAttempts });
        await _rig.FinishedAsync(1, node);

        Assert.Equal(["after"], _rig.Messages);
        Assert.Equal((1, 0L), (attempts, _rig.StatusOf(node)!.DeadLetters));
    }

    [Fact]
    public async Task A_fetch_ends_before_an_erased_message_and_the_next_one_passes_over_it()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var key = new PublishOptions { PartitionKey = "k" };
        foreach (var text in GroupRig.Numbers(1, 4))
        {
            await node.PublishAsync("news", text, key);
        }

        var worker = await node.Groups.JoinAsync(
            "news", "pull", GroupRig.Options with { AckTimeout = Patience });
        Assert.Equal("0001", await TakeAsync(1));
        await node.EraseAsync((await node.ReadAsync(new("news"), 0, 10, default))[2].Entry.Id);
        await node.PublishAsync("news", "0005", key);

        Assert.Equal("0002", await TakeAsync(10));
        Assert.Equal("0004", await TakeAsync(1));

        async Task<string> TakeAsync(int count)
        {
            var batch = await worker.FetchAsync(count, Patience);
            await worker.AcknowledgeAsync(batch.Select(fetched => fetched.Token));
            return string.Concat(batch.Select(f => Encoding.UTF8.GetString(f.Message.Value.Span)));
        }
    }

    [Fact]
    public async Task A_repair_keeps_progress_but_leaves_none_of_a_lost_topic_to_a_new_one()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", "handled");
        await node.Groups.ResetAsync("news", "invoicing", StartAt.Now);
        await node.Groups.ResetAsync("lost", "orphan", StartAt.Now);
        await cluster.StopAsync(node);
        var data = cluster.DirectoryOf("a");
        using (var session = SqliteSession.OpenWriter(GossipStoreFile.In(data)))
        {
            session.Execute(
                "UPDATE topics SET name = name || 'x' "
                + "WHERE number >= (SELECT number FROM topics WHERE name = 'lost')");
        }

        GossipStoreFile.Repair(data, force: true, null, default);
        node = await cluster.StartAsync("a", null);
        await node.PublishAsync("new", "unhandled");
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);

        var group = Assert.Single(node.Groups.List());
        Assert.Equal(("invoicing", 0L), (group.Name, group.Lag));
    }

    [Fact]
    public async Task A_blocked_key_delays_no_other_and_loses_nothing_behind_it()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var (unblocked, filler) = (new TaskCompletionSource(), new string('.', 100_000));
        _rig.Before = (text, _) => text[0] == '0' ? unblocked.Task : Task.CompletedTask;

        // More than a bucket reads ahead, so that it has to read again.
        var slow = GroupRig.Numbers(0, 80).Select(number => number + filler).ToArray();
        await node.PublishManyAsync("news", slow, new PublishOptions { PartitionKey = "slow" });
        await node.PublishAsync("news", "quick", new PublishOptions { PartitionKey = "quick" });
        await _rig.JoinAsync(node, "a");
        await _rig.FinishedAsync(1);
        unblocked.SetResult();
        await _rig.FinishedAsync(81, node);

        Assert.Equal(["quick", .. slow], _rig.Messages);
    }

    [Fact]
    public async Task A_reset_replaces_the_progress_while_the_worker_runs()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var receipts = await node.PublishManyAsync("news", ["1", "2", "3"]);
        await node.Groups.ResetAsync("news", "invoicing", StartAt.Now);
        await _rig.JoinAsync(node, "a", GroupRig.Options with { RunOnOneNode = true });
        await _rig.PublishAsync(node, "4");
        await _rig.FinishedAsync(1, node);
        await node.Groups.ResetAsync("news", "invoicing", StartAt.After(receipts[1].Position));
        await _rig.FinishedAsync(3, node);
        await node.Groups.ResetAsync("news", "invoicing", StartAt.Beginning);
        await _rig.FinishedAsync(7, node);
        var first = await node.SubscribeAsync<string>("news").FirstAsync();
        await node.Groups.ResetAsync("news", "invoicing", StartAt.After(first.Cursor));
        await _rig.FinishedAsync(10, node);

        Assert.Equal("4341234234", string.Concat(_rig.Messages));
    }

    [Fact]
    public async Task Fetched_messages_are_acknowledged_rejected_or_expire()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await node.PublishManyAsync("news", ["1", "2", "3"], new() { PartitionKey = "k" });
        var worker = await node.Groups.JoinAsync(
            "news", "pull", GroupRig.Options with { AckTimeout = Patience });
        var batch = await worker.FetchAsync(10, Patience);
        Assert.Empty(await worker.FetchAsync(10, TimeSpan.Zero));
        await batch[0].Message.AcknowledgeAsync();
        Assert.Equal(1, await worker.RejectAsync([batch[0].Token, batch[1].Token], "no"));
        Assert.Equal(1, await worker.ReleaseAsync([batch[2].Token]));
        batch = await worker.FetchAsync(10, Patience);
        Assert.Equal([("2", 2), ("3", 1)], batch.Select(Describe));
        await worker.AcknowledgeAsync([batch[1].Token]);
        await worker.ReleaseAsync([batch[0].Token]);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);
        worker = await node.Groups.JoinAsync(
            "news", "pull", GroupRig.Options with { AckTimeout = TimeSpan.FromMilliseconds(1) });
        var expired = Assert.Single(await worker.FetchAsync(10, Patience));
        Assert.Equal(("2", 3), Describe(Assert.Single(await worker.FetchAsync(10, Patience))));
        Assert.Equal(0, await worker.AcknowledgeAsync([expired.Token]));

        static (string, int) Describe(FetchedMessage fetched) =>
            (Encoding.UTF8.GetString(fetched.Message.Value.Span), fetched.Attempt);
    }

    [Fact]
    public async Task A_handler_that_is_canceled_by_leaving_leaves_its_message_to_the_next_worker()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var began = new TaskCompletionSource();
        _rig.Before = (_, token) => began.TrySetResult()
            ? new TaskCompletionSource().Task.WaitAsync(token)
            : Task.CompletedTask;
        await _rig.PublishAsync(node, "slow");
        var options = GroupRig.Options with { LeaveTimeout = TimeSpan.Zero, MaxAttempts = 1 };
        var worker = await _rig.JoinAsync(node, "first", options);
        await began.Task;
        await worker.DisposeAsync();
        await _rig.JoinAsync(node, "second");
        await _rig.FinishedAsync(1, node);

        Assert.Equal([("second", "slow")], _rig.Handled);
    }

    [Fact]
    public async Task Entries_that_retention_deleted_first_are_reported_and_the_rest_is_handled()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster(onDisk: false) { Time = _ => clock };
        var node = await cluster.StartAsync("a", options => options with
        {
            Retention = new()
            {
                Topics = [new("news") { Keep = TimeSpan.FromHours(1) }],
                SweepInterval = TimeSpan.FromSeconds(1),
            },
        });
        var copy = await cluster.StartAsync("copy", null, node);
        await node.Groups.ResetAsync("news", "invoicing", StartAt.Beginning);
        foreach (var number in GroupRig.Numbers(1, 1030))
        {
            clock.Skip(TimeSpan.FromMinutes(number == GroupRig.Numbers(1024, 1).Single() ? 40 : 0));
            await node.PublishAsync("news", number);
        }

        await Cluster.ConvergeAsync(1030, copy, node);
        clock.Skip(TimeSpan.FromMinutes(40));
        await _rig.UntilAsync(node, status => status.Lag == 7);
        await cluster.StopAsync(copy);
        await GroupRig.UntilAsync(() => node.Status().PeersConnected == 0, () => "connected");
        await _rig.JoinAsync(
            node, "a", GroupRig.Options with { WorkerTimeout = TimeSpan.FromSeconds(0.2) });
        await _rig.UntilAsync(node, status => status is { LostEntries: 1023, Lag: 0 });

        Assert.Equal(GroupRig.Numbers(1024, 7), _rig.Messages.Order());
    }

    [Fact]
    public async Task A_worker_goes_on_after_its_actor_has_failed()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await _rig.JoinAsync(node, "a");
        await _rig.PublishAsync(node, "before");
        await _rig.FinishedAsync(1, node);

        node.System.ActorSelection("/user/gossip/groups").Tell(new Signal.SweepDue());
        await GroupRig.UntilAsync(() => node.Status().Counters["restarts"] == 1, () => "running");
        await _rig.PublishAsync(node, "after");
        await _rig.FinishedAsync(2, node);

        Assert.Equal(["before", "after"], _rig.Messages);
    }

    [Fact]
    public async Task A_node_that_remembers_a_peer_still_waits_for_other_workers()
    {
        await using var cluster = new Cluster { Tune = (_, o) => o with { Discovery = new() } };
        var member = await cluster.StartAsync("a", null);
        var dialing = await cluster.StartAsync("b", o => o with { Listen = null }, member);
        var known = new KnownPeersFile(cluster.DirectoryOf("b"));
        await GroupRig.UntilAsync(() => !known.Load().IsEmpty, () => "no peer is saved");
        await cluster.StopAsync(dialing);
        await cluster.StopAsync(member);

        var restarted = await cluster.StartAsync("b", o => o with { Listen = null });

        Assert.False(restarted.PeerExpectations.IsStandalone);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_node_that_can_have_no_peers_starts_a_worker_without_a_delay(
        bool onDisk)
    {
        await using var cluster = new Cluster(onDisk: onDisk);
        var listening = await cluster.StartAsync("a", null);
        var dialing = await cluster.StartAsync("b", o => o with { Listen = null }, listening);
        var alone = await cluster.StartAsync("c", o => o with { Listen = null });

        Assert.Equal(
            [false, false, true],
            new[] { listening, dialing, alone }.Select(n => n.PeerExpectations.IsStandalone));
        await using var worker = await alone.Groups.JoinAsync("news", "invoicing");
        Assert.Equal("working", await FirstStateAsync());

        async Task<string> FirstStateAsync()
        {
            await _rig.UntilAsync(alone, status => status.Workers.Count == 1);
            return _rig.StatusOf(alone)!.Workers[0].State;
        }
    }

    [Fact]
    public async Task A_wait_for_a_group_ends_when_it_is_idle_or_the_node_stops()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var worker = await _rig.JoinAsync(node, "a");
        for (var count = 1; count <= 5; count++)
        {
            await _rig.PublishAsync(node, "message");
            await WaitAsync("invoicing");
            Assert.Equal(count, _rig.Handled.Count);
        }

        var unknown = await Assert.ThrowsAsync<GossipException>(() => WaitAsync("other"));
        await worker.DisposeAsync();
        await _rig.PublishAsync(node, "unhandled");
        var waiting = WaitAsync("invoicing");
        await cluster.StopAsync(node);
        var stopped = await Assert.ThrowsAsync<GossipException>(() => waiting);
        Assert.Equal(("group-unknown", "stopped"), (unknown.Code, stopped.Code));

        Task WaitAsync(string group) =>
            node.Groups.WaitUntilIdleAsync("news", group).WaitAsync(Patience, TimeProvider.System);
    }

    [Fact]
    public async Task Invalid_names_and_options_are_refused()
    {
        await using var cluster = new Cluster(onDisk: false);
        var groups = (await cluster.StartAsync("a", null)).Groups;
        await groups.JoinAsync("news", "g");

        var twice = await Assert.ThrowsAsync<GossipException>(() => groups.JoinAsync("news", "g"));
        var unknown = await Assert.ThrowsAsync<GossipException>(
            () => groups.RetryDeadLettersAsync("news", "other"));
        Assert.Equal(("group-joined", "group-unknown"), (twice.Code, unknown.Code));
        var unregistered = await Assert.ThrowsAsync<GossipException>(
            () => groups.JoinAsync<Version>("news", "h", (_, _) => Task.CompletedTask));
        Assert.Equal("message-type-unknown", unregistered.Code);
        await Assert.ThrowsAsync<ArgumentException>(() => groups.JoinAsync("news", "a/b"));
        await Assert.ThrowsAsync<ArgumentException>(
            () => groups.JoinAsync($"{new GroupId(default, "g").DeadLetterTopic(false)}", "h"));
        await Assert.ThrowsAsync<ArgumentException>(
            () => groups.JoinAsync("news", "h", new() { PinnedWorkers = ["somebody-else"] }));
    }

    [Fact]
    public async Task A_hosted_handler_gets_its_services_and_the_messages_of_its_type()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossipNode().AddSingleton(_rig).AddAkka("shop", akka => akka
            .WithGossip(new GossipOptions { Listen = null, AllowInMemory = true }, gossip => gossip
                .AddMessage<Placed>("placed")
                .AddMessage<Canceled>("canceled")
                .PartitionBy<Placed>(order => order.Customer))
            .WithConsumerGroup<Invoicer, Placed>("news", "invoicing", GroupRig.Options));
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await node.PublishManyAsync<object>("news", [new Canceled(1), new Placed(2, "ada")]);
        await _rig.FinishedAsync(1, node);
        await host.StopAsync();

        Assert.Equal([("ada", "2")], _rig.Handled);
    }

    internal static Dictionary<string, long> Measure(GossipNode node)
    {
        const string Prefix = "gossip.group.";
        var values = new Dictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter.Scope == node
                && instrument.Name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => values[instrument.Name[Prefix.Length..]] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    internal sealed record Placed(int Id, string Customer);

    internal sealed record Canceled(int Id);

    internal sealed class Invoicer(GroupRig rig) : IMessageHandler<Placed>
    {
        public Task HandleAsync(Message<Placed> message, CancellationToken cancellationToken)
        {
            rig.Handled.Enqueue((message.Headers["partition-key"], $"{message.Value.Id}"));
            return Task.CompletedTask;
        }
    }
}
