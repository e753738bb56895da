using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Safety;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Recurring;

/// <summary>Each test begins at noon, and its messages are the hours since that midnight.</summary>
[Row("G45")]
[Slow]
public sealed class RecurringMessageTests : IAsyncLifetime, IDisposable
{
    private const string Topic = "news";
    private const string Nightly = "0 2 * * *";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TestClock _clock = new();
    private readonly LoggedWarnings _logs = new();
    private Cluster _cluster = null!;
    private DateTimeOffset _midnight;

    public Task InitializeAsync()
    {
        _midnight = MoveToNoon(_clock);
        _cluster = new() { Time = _ => _clock, Logs = _logs };
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose() => _logs.Dispose();

    [Theory]
    [InlineData(0, "98")]
    [InlineData(1, "74 98")]
    [InlineData(2, "50 74 98")]
    [InlineData(9, "26 50 74 98")]
    public async Task The_latest_missed_occurrences_are_published_once(int limit, string expected)
    {
        await _cluster.StopAsync(await StartAsync("a", Nightly, limit));
        _clock.Advance(3 * Day);
        await _cluster.StopAsync(await StartAsync("a", Nightly, limit));
        var node = await StartAsync("a", Nightly, limit);

        Assert.Equal(expected, await AdvanceAsync(Day, node));
        Assert.Equal(limit == 2 ? 1 : 0, _logs.With("skips the earlier ones").Length);
    }

    [Fact]
    public async Task The_start_logs_the_next_times()
    {
        using var logs = new LoggedWarnings { Level = LogLevel.Information };
        await using var cluster = new Cluster { Logs = logs };
        var node = await cluster.StartAsync("a", null);
        var tokyo = new RecurringMessageOptions { TimeZone = CronSchedule.FindZone("Asia/Tokyo") };

        await node.DeclareRecurringMessageAsync("weekly", "0 0 12 * * 2", Topic, Describe, tokyo);
        await node.DeclareRecurringMessageAsync("own", Nightly, Topic, Describe);

        Assert.Collection(
            logs.With("next times"),
            line => Assert.Matches(@"'weekly'.*Asia/Tokyo(.*Tue \S+ 12:00:00 \+09:00){3}", line),
            line => Assert.Matches(@"'own'.*UTC(.* 02:00:00 \+00:00){3}", line));
    }

    [Fact]
    public async Task A_changed_expression_has_missed_nothing_even_if_it_is_changed_back()
    {
        foreach (var cron in new[] { Nightly, "0 3 * * *" })
        {
            await _cluster.StopAsync(await StartAsync("a", cron));
            _clock.Advance(Day);
        }

        var node = await StartAsync("a", Nightly);

        Assert.Equal("74", await AdvanceAsync(Day, node));
        Assert.Equal(Nightly, Assert.Single(await ListAsync(node)).Record.Expression);
    }

    [Fact]
    public async Task A_rollback_to_an_old_disk_has_missed_nothing()
    {
        var old = await StartAsync("old", Nightly);
        var next = await StartAsync("next", "0 3 * * *", peer: old);
        await _cluster.StopAsync(old);
        await AdvanceAsync(Day, next);

        old = await StartAsync("old", Nightly, peer: next);

        Assert.Equal("27", await AdvanceAsync(TimeSpan.Zero, old));
    }

    [Fact]
    public async Task An_occurrence_that_cannot_be_created_does_not_block_later_ones()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.DeclareRecurringMessageAsync(
            "job", Nightly, Topic,
            at => Describe(at) == "50" ? throw new IOException() : Describe(at));

        Assert.Equal("26 74", await AdvanceAsync(3 * Day, node));
        Assert.Single(_logs.With("skips that occurrence"));
    }

    [Fact]
    public async Task A_topic_cannot_be_left_while_the_node_declares_a_message_for_it()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.DeclareRecurringMessageAsync("job", Nightly, "jobs", Describe);

        var error = await Assert.ThrowsAsync<GossipException>(
            () => node.LeaveTopicAsync("jobs", force: true));

        Assert.Contains("recurring message", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instant_that_two_versions_name_is_published_once()
    {
        var old = await StartAsync("old", "0 2,4 * * *");
        var next = await StartAsync("next", "0 2,6 * * *", peer: old);

        Assert.Equal("26 28 30", await AdvanceAsync(Day, old, next));
        Assert.Empty(_logs.With("recurring"));
    }

    [Fact]
    public async Task An_empty_replacement_repeats_nothing()
    {
        var old = await StartAsync("old", Nightly, limit: 9);
        await AdvanceAsync(2 * Day, old);
        var next = await StartAsync("next", Nightly, limit: 9, old);
        await _cluster.StopAsync(old);

        Assert.Equal("26 50 74", await AdvanceAsync(Day, next));
        Assert.Equal(3, (await Cluster.ReadAllAsync(next)).Count);
    }

    [Fact]
    public async Task An_empty_node_that_starts_first_does_not_hide_a_missed_occurrence()
    {
        await _cluster.StopAsync(await StartAsync("old", Nightly));
        _clock.Advance(Day);
        var empty = await StartAsync("empty", Nightly);
        var old = await StartAsync("old", Nightly, peer: empty);

        Assert.Equal("26", await AdvanceAsync(TimeSpan.Zero, old, empty));
    }

    [Fact]
    public async Task A_record_is_deleted_after_nodes_have_run_for_30_days_without_declaring_it()
    {
        await _cluster.StopAsync(await StartAsync("a", Nightly));
        _clock.Advance(100 * Day);
        var node = await _cluster.StartAsync("a", null);

        await SweepUntilAsync(node, days: 1);
        _clock.Advance(28 * Day);
        await SweepUntilAsync(node, days: 29);
        Assert.Equal("", await AdvanceAsync(Day, node));
        await SweepUntilAsync(node, days: null);
        Assert.Empty(_logs.With("recurring"));
    }

    [Fact]
    public async Task A_node_that_declares_a_message_keeps_its_record()
    {
        var node = await StartAsync("a", Nightly);
        await AdvanceAsync(Day, node);
        var before = Assert.Single(await ListAsync(node)).Record;

        await node.CancelDelayedAsync(Topic, before.Key);

        await SweepUntilAsync(node, days: 0);
        Assert.Equal(before.Last, Assert.Single(await ListAsync(node)).Record.Last);
    }

    [Fact]
    public async Task A_message_that_cannot_be_published_is_overdue_until_it_is()
    {
        var (clock, isBroken) = (new ShiftedClock(), false);
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        await node.DeclareRecurringMessageAsync(
            "job", "* * * * *", Topic,
            at => Volatile.Read(ref isBroken) ? throw new IOException() : $"{at:O}");
        await node.WaitUntilIdleAsync(Patience);

        Volatile.Write(ref isBroken, true);
        await UntilAsync(() =>
        {
            clock.Skip(TimeSpan.FromSeconds(10));
            return IsOverdue();
        });
        Volatile.Write(ref isBroken, false);

        await UntilAsync(() => !IsOverdue());
        Assert.NotEmpty(await Cluster.ReadAllAsync(node));

        bool IsOverdue() => node.Status().Problems.Any(p => p.Code == "recurring-overdue");
    }

    [Fact]
    public async Task A_message_that_could_never_be_published_is_refused_at_once()
    {
        var node = await StartAsync("a", Nightly);
        Task[] declarations =
        [
            node.DeclareRecurringMessageAsync("job", Nightly, Topic, _ => ""),
            node.DeclareRecurringMessageAsync("typed", Nightly, Topic, _ => new Version()),
            node.DeclareRecurringMessageAsync("job", Nightly, "memory:jobs", _ => ""),
        ];

        var errors = await Task.WhenAll(
            declarations.Select(call => Assert.ThrowsAsync<GossipException>(() => call)));

        Assert.Equal(
            ["options-invalid", "message-type-unknown", "topic-in-memory"],
            errors.Select(error => error.Code));
    }

    [Fact]
    [Row("G54")]
    public async Task Copies_that_differ_have_one_idempotency_key_and_are_not_repeated()
    {
        var brief = TimeSpan.FromSeconds(1);
        await using var cluster = await TestCluster.StartAsync(2, options: new()
        {
            ConfigureNode = (_, o) => o with { Times = o.Times with { CatchUpTimeout = brief } },
        });
        cluster.Timeout = Patience;
        _midnight = MoveToNoon(cluster.Clock);
        await cluster.DeclareRecurringMessageAsync(
            "job", Nightly, Topic, _ => $"{Guid.CreateVersion7()}");
        await cluster.WaitUntilIdleAsync();

        cluster.Partition(0);
        cluster.Clock.Advance(Day);
        var copies = await Task.WhenAll(cluster.Nodes.Select(
            node => node.SubscribeAsync<string>(Topic).FirstAsync().AsTask().WaitAsync(Patience)));

        Assert.NotEqual(copies[0].Author, copies[1].Author);
        Assert.Equal(copies[0].IdempotencyKey, copies[1].IdempotencyKey);
        cluster.Heal();
        await cluster.WaitForConvergenceAsync();
        var handled = new ConcurrentQueue<string>();
        await cluster[0].JoinGroupAsync<string>(
            Topic, "jobs", async (message, _) => handled.Enqueue(message.Value));
        await cluster.WaitForGroupAsync(Topic, "jobs");

        Assert.Equal(2, (await Cluster.ReadAllAsync(cluster[0].Node)).Count);
        Assert.Equal([copies[0].Value], handled);
        Assert.Equal([copies[1].Value], await ReadAsync(cluster[1].Node, Topic));
    }

    [Fact]
    [Row("G54")]
    public async Task Messages_that_pass_on_the_headers_of_an_occurrence_are_not_its_copies()
    {
        var node = await StartAsync("a", Nightly);
        await AdvanceAsync(Day, node);
        var occurrence = await node.SubscribeAsync<string>(Topic).FirstAsync();

        await node.PublishManyAsync(
            "tasks", ["a", "b"], new PublishOptions { Headers = occurrence.Headers });

        var tasks = await node.SubscribeAsync<string>("tasks").Take(2).ToListAsync();
        Assert.Distinct(tasks.Select(task => task.IdempotencyKey));
    }

    [Fact]
    [Row("G54")]
    public async Task An_imported_copy_of_a_withdrawn_occurrence_keeps_its_id()
    {
        const string Id = "job@2027-01-02T03:00:00Z";
        var node = await _cluster.StartAsync("a", null);
        var occurrence =
            new Payload("a"u8.ToArray(), [new("partition-key", "job"), new("message-id", Id)]);
        var topic = TopicId.OfPublic(Cluster.Topic);
        var copy = WithdrawnCopy.Of(occurrence, new(new EntryId(topic.Hash), 0), topic);

        // The second message only passes on the headers of the copy.
        await node.PublishAsync(Cluster.Topic, [copy, copy with { Data = "b"u8.ToArray() }]);

        var entry = Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 10, default));
        Assert.Equal([Id, null], entry.Payloads.Select(read => read.HeaderOf("message-id")));
    }

    [Fact]
    public async Task The_expression_is_read_in_its_zone_and_the_message_gets_the_time_in_UTC()
    {
        var node = await _cluster.StartAsync("a", null, []);
        var tokyo = TimeZoneInfo.FindSystemTimeZoneById("Asia/Tokyo");

        await node.DeclareRecurringMessageAsync(
            "job", Nightly, Topic, at => $"{at.Hour}+{at.Offset.Hours}",
            new() { TimeZone = tokyo });

        Assert.Equal("17+0", await AdvanceAsync(Day, node));
    }

    [Fact]
    public async Task A_site_publishes_to_its_hub()
    {
        await using var fleet = await TestFleet.StartAsync(["oslo"]);
        fleet.Timeout = Patience;
        _midnight = MoveToNoon(fleet.Clock);
        var handled = new ConcurrentQueue<string>();
        await fleet.Hub.JoinGroupAsync<string>(
            FleetTopics.AllSites, "jobs", async (message, _) => handled.Enqueue(message.Value));
        await fleet["oslo"]
            .DeclareRecurringMessageAsync("job", Nightly, FleetTopics.OwnSite, Describe);

        fleet.Clock.Advance(2 * Day);
        await fleet.WaitUntilIdleAsync();

        Assert.Equal(["26", "50"], handled);
    }

    private static DateTimeOffset MoveToNoon(TestClock clock)
    {
        clock.Advance((1.5 * Day) - clock.GetUtcNow().TimeOfDay);
        return new(clock.GetUtcNow().Date, TimeSpan.Zero);
    }

    private static ValueTask<List<string>> ReadAsync(GossipNode node, string topic) => node
        .SubscribeAsync<string>(topic, new() { StopAtEnd = true })
        .Select(message => message.Value).ToListAsync();

    private static Task UntilAsync(Func<bool> condition) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => "The condition is not met.");

    private static Task<List<RecurrenceStatus>> ListAsync(GossipNode node) =>
        node.DelayedMessages.Recurring.ListAsync(only: null, default);

    private static Task SweepUntilAsync(GossipNode node, int? days) => Cluster.UntilAsync(
        async () =>
        {
            await node.DelayedMessages.Recurring.SweepAsync(default);
            return (await ListAsync(node)).SingleOrDefault()?.Record.UndeclaredDays == days;
        },
        () => $"The record has not reached '{days}' days.");

    private string Describe(DateTimeOffset at) => $"{(int)(at - _midnight).TotalHours}";

    private async Task<GossipNode> StartAsync(
        string name, string cron, int limit = 1, GossipNode? peer = null)
    {
        var node = await _cluster.StartAsync(name, null, peer is null ? [] : [peer]);
        await UntilAsync(() => peer is null || node.HasCountedPeer(Topic));
        await node.DeclareRecurringMessageAsync(
            "job", cron, Topic, Describe, new() { MaxMissed = limit });
        await node.WaitUntilIdleAsync(Patience);
        return node;
    }

    /// <summary>Returns the sorted messages that a reader on the last node gets afterwards.
    /// </summary>
    private async Task<string> AdvanceAsync(TimeSpan time, params GossipNode[] nodes)
    {
        _clock.Advance(time);
        foreach (var node in nodes)
        {
            await node.WaitUntilIdleAsync(Patience);
        }

        var read = await ReadAsync(nodes[^1], Topic);
        return string.Join(' ', read.Order(StringComparer.Ordinal));
    }
}
