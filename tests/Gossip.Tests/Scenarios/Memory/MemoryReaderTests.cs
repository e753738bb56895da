using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Memory;

/// <summary>Groups, subscriptions and cursors of memory topics, on real nodes.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryReaderTests : IAsyncLifetime
{
    private const string Topic = "memory:readings";

    private static readonly TimeSpan Keep = TimeSpan.FromHours(1);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(10);
    private static readonly PublishOptions OnePeer = new() { Acks = Acks.Peers(1) };

    private readonly GroupRig _group = new(Topic);
    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;

    public MemoryReaderTests() => _cluster = new()
    {
        Time = _ => _clock,
        Tune = (_, options) => options with
        {
            Retention = options.Retention with { MemoryKeep = Keep },
            Times = options.Times with { CatchUpTimeout = CatchUpTimeout },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Dead_letters_and_progress_stay_in_memory_and_reach_the_other_member()
    {
        var (a, b) = await StartPairAsync();
        var attempts = 0;
        _group.Before = (_, _) => ++attempts == 1 ? throw new IOException() : Task.CompletedTask;
        await _group.JoinAsync(a, "a", GroupRig.Options with { MaxAttempts = 1 });
        await _group.PublishAsync(a, "bad");
        await _group.UntilAsync(b, status => status is { DeadLetters: 1, Lag: 0 });

        await a.Groups.RetryDeadLettersAsync(Topic, "invoicing");
        await _group.FinishedAsync(1, a, b);
        await _group.UntilAsync(a, status => status.DeadLetters == 0);

        var letters = new TopicRef(_group.StatusOf(a)!.DeadLetterTopic);
        Assert.Equal($"memory:dead-letters/invoicing/{new TopicRef(Topic).Id}", letters.Name.Value);
        foreach (var disk in new[] { a, b }.Select(n => GossipSetup.Of(n.System)!.Resources.Store))
        {
            Assert.Equal(0, (await disk.StatisticsAsync(letters.Id, default)).Entries);
            Assert.Empty(await ((IGroupStore)disk).ReadGroupsAsync(default));
        }
    }

    [Fact]
    public void The_longest_name_of_a_dead_letter_topic_is_valid_and_names_its_source()
    {
        var group = new GroupId(new TopicRef(Topic).Id, new('g', GroupId.NameLengthMax));

        Assert.Equal(group.Topic, CompanionTopics.SourceOf(group.DeadLetterTopic(true).Name));
    }

    [Fact]
    public async Task A_dead_letter_does_not_return_when_its_log_is_forgotten()
    {
        var node = await StartAloneAsync();
        _group.Before = (_, _) => throw new IOException();
        var worker = await _group.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = 1 });
        await _group.PublishAsync(node, "bad");
        await _group.UntilAsync(node, status => status is { DeadLetters: 1, Lag: 0 });
        await worker.DisposeAsync();

        await ForgetAllAsync(node, _group.StatusOf(node)!.DeadLetterTopic);

        Assert.Equal(0, _group.StatusOf(node)!.DeadLetters);
        Assert.Empty(await node.Groups.ReadDeadLettersAsync(Topic, "invoicing").ToListAsync());
    }

    [Fact]
    public async Task A_restarted_worker_repeats_nothing_that_the_group_has_finished()
    {
        var (a, b) = await StartPairAsync();
        await _group.JoinAsync(b, "b");
        await _group.PublishAsync(a, GroupRig.Numbers(0, 50));
        await _group.FinishedAsync(50, a, b);
        await _cluster.StopAsync(b);
        await _group.PublishAsync(a, GroupRig.Numbers(50, 10));

        b = await _cluster.StartAsync("b", null, a);
        await _group.JoinAsync(b, "b");
        await _group.FinishedAsync(60, a, b);

        Assert.Equal(GroupRig.Numbers(0, 60), _group.Messages.Order());
        Assert.Equal(0, _group.StatusOf(b)!.LostEntries);
    }

    [Fact]
    public async Task A_restarted_node_catches_up_again_and_a_subscription_skips_nothing()
    {
        var (a, b) = await StartPairAsync();
        await _cluster.StopAsync(b);
        await a.PublishAsync(Topic, "meanwhile");

        b = await _cluster.StartAsync("b", null, a);
        Assert.True(await b.WaitForCatchUpAsync(Topic));

        Assert.Equal("meanwhile", Assert.Single(await ReadAsync(b, StartAt.Beginning)).Value);
        await b.OpenSubscriptionAsync(new(Topic), "reader", StartAt.Now, default);
        Assert.Equal(1, Assert.Single(await b.SubscriptionsAsync(new(Topic))).Lag);
    }

    [Fact]
    public async Task A_node_whose_peers_are_down_is_ready_at_once_and_its_wait_ends_with_false()
    {
        var (a, b) = await StartPairAsync();
        await b.WaitForCatchUpAsync();
        var address = a.Address!;
        await _cluster.StopAsync(b);
        await _cluster.StopAsync(a);

        b = await _cluster.StartAsync("b", o => o with { Bootstrap = [address] });
        var wait = b.WaitForCatchUpAsync(Topic);
        Assert.Empty(b.Conditions.ReportReadiness());
        _clock.Skip(CatchUpTimeout * 1.1);

        Assert.False(await wait);
        Assert.Empty(b.Conditions.FindProblems());
        Assert.Equal(TopicCondition.Current, b.Conditions.Check(new TopicRef(Topic).Id).Condition);
    }

    [Fact]
    public async Task A_cursor_moves_to_a_peer_without_a_warning_and_warns_after_a_restart()
    {
        var (a, b) = await StartPairAsync();
        await a.PublishAsync(Topic, "first", OnePeer);
        await a.PublishAsync(Topic, "second", OnePeer);
        var cursor = StartAt.After((await ReadAsync(b, StartAt.Beginning))[0].Cursor);
        Assert.Equal([("second", 0L)], await ReadMissedAsync(a, cursor));

        await _cluster.StopAsync(b);
        b = await _cluster.StartAsync("b", null, a);
        await b.WaitForCatchUpAsync(Topic);

        Assert.Equal([("second", 1L)], await ReadMissedAsync(b, cursor));
    }

    [Fact]
    public async Task A_cursor_warns_at_a_peer_that_has_deleted_a_concurrent_message()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", o => o with
        {
            Retention = o.Retention with { MemoryTopicBytesMax = 64 << 10 },
        });
        await b.PublishAsync(Topic, new string('x', 50_000));
        await a.PublishAsync(Topic, "seen");
        var cursor = StartAt.After((await ReadAsync(a, StartAt.Beginning))[0].Cursor);
        b.Discover(a.Address!);
        await b.SubscribeAsync<string>(Topic).FirstAsync(message => message.Value == "seen");

        await b.PublishAsync(Topic, new string('y', 20_000));
        await Cluster.UntilAsync(
            async () => (await ReadAsync(b, StartAt.Beginning))[0].Value == "seen",
            () => "the first message is still there");

        Assert.Equal(1, Assert.Single(await ReadAsync(b, cursor)).MissedEntries);
    }

    [Fact]
    public void A_cursor_keeps_an_absent_log_that_has_grown_since_another_cursor_named_it()
    {
        var log = LogKey.Of(new(Did.Parse(FleetNodes.NewDid()), 1, InvitationId.None));
        var absent = new AbsentLogs();
        absent.FindOld(UpTo(3), Keep, TimeSpan.Zero);

        Assert.False(absent.FindOld(UpTo(3), Keep, Keep).IsEmpty);
        Assert.True(absent.FindOld(UpTo(9), Keep, Keep).IsEmpty);

        MessageFrontier UpTo(long last) =>
            MessageFrontier.Of([MessageRange.Of(log, new SeqRange(1, last))]);
    }

    [Fact]
    public async Task The_warning_outlasts_a_read_that_returns_no_message()
    {
        var node = await StartAloneAsync();
        await node.PublishAsync(Topic, "first");
        var old = StartAt.After((await ReadAsync(node, StartAt.Beginning))[0].Cursor);
        await _cluster.StopAsync(node);

        node = await StartAloneAsync();
        var renewed = await (await node.ResolveStartAsync(Topic, old)).GetCursorAsync();
        await node.PublishAsync(Topic, "second");

        Assert.Equal([("second", 1L)], await ReadMissedAsync(node, StartAt.After(renewed)));
    }

    [Fact]
    public async Task A_cursor_whose_logs_are_forgotten_counts_what_came_and_went()
    {
        var node = await StartAloneAsync();
        await node.PublishAsync(Topic, "seen");
        var cursor = StartAt.After((await ReadAsync(node, StartAt.Beginning))[0].Cursor);
        await node.PublishAsync(Topic, "missed");
        await ForgetAllAsync(node);
        await node.PublishAsync(Topic, "missed too");
        await ForgetAllAsync(node);

        await node.PublishAsync(Topic, "new");

        Assert.Equal([("new", 2L)], await ReadMissedAsync(node, cursor));
    }

    [Theory]
    [InlineData("unnamed")]
    [InlineData("named")]
    [InlineData("cursor")]
    [InlineData("time")]
    public async Task A_running_reader_is_told_of_logs_that_came_and_went(string kind)
    {
        var node = await StartAloneAsync();
        await node.PublishAsync(Topic, "first");
        var empty = await node.ResolveStartAsync(Topic, StartAt.Beginning);
        var options = new SubscribeOptions
        {
            Name = kind == "named" ? "reader" : null,
            Start = kind switch
            {
                "cursor" => StartAt.After(await empty.GetCursorAsync()),
                "time" => StartAt.Time(DateTimeOffset.UnixEpoch),
                _ => StartAt.Beginning,
            },
        };
        await using var reader = node.SubscribeAsync<string>(Topic, options).GetAsyncEnumerator();
        await reader.MoveNextAsync();
        await node.PublishAsync(Topic, "missed");
        await ForgetAllAsync(node);

        await node.PublishAsync(Topic, "new");
        await reader.MoveNextAsync();

        Assert.Equal(("new", 1), (reader.Current.Value, reader.Current.MissedEntries));
    }

    [Fact]
    public async Task A_cursor_that_has_only_a_place_in_an_earlier_run_works_and_warns()
    {
        var node = await StartAloneAsync();
        await node.PublishAsync(Topic, "new");

        var cursor = CursorFormat.Encode(new TopicRef(Topic).Id, new("earlier", new(7, 0)));

        Assert.Equal([("new", 1L)], await ReadMissedAsync(node, StartAt.After(cursor)));
    }

    [Fact]
    public async Task Cursors_stay_short_for_a_reader_that_runs_and_for_one_that_polls()
    {
        var node = await StartAloneAsync();
        await using var reader = node.SubscribeAsync<string>(Topic).GetAsyncEnumerator();
        var start = StartAt.Beginning;
        var lengths = new List<(int Running, int Polling)>();
        for (var i = 0; i < 7; i++)
        {
            await node.PublishAsync(Topic, $"{i}");
            await reader.MoveNextAsync();
            var polled = Assert.Single(await ReadAsync(node, start));
            Assert.Equal(($"{i}", 0), (polled.Value, polled.MissedEntries));
            Assert.Equal(($"{i}", 0), (reader.Current.Value, reader.Current.MissedEntries));
            start = StartAt.After(polled.Cursor);
            lengths.Add((reader.Current.Cursor.Length, polled.Cursor.Length));
            await ForgetAllAsync(node);
        }

        Assert.Equal(lengths[2], lengths[^1]);
    }

    private static async Task<List<Message<string>>> ReadAsync(GossipNode node, StartAt start) =>
        await node.SubscribeAsync<string>(Topic, new() { Start = start, StopAtEnd = true })
            .ToListAsync();

    private static async Task<IEnumerable<(string, long)>> ReadMissedAsync(
        GossipNode node, StartAt start) =>
        (await ReadAsync(node, start)).Select(message => (message.Value, message.MissedEntries));

    private Task ForgetAllAsync(GossipNode node, string topic = Topic) => GroupRig.UntilAsync(
        () =>
        {
            _clock.Skip(11 * Keep);
            return node.Incoming.FrontiersOf(new TopicRef(topic).Id).LogCount == 0;
        },
        () => "the topic still has logs");

    /// <summary>The idle timeout also sets how often a memory topic looks at the time.</summary>
    private Task<GossipNode> StartAloneAsync() => _cluster.StartAsync("a", o => o with
    {
        Times = o.Times with
        {
            PingInterval = TimeSpan.FromMilliseconds(50),
            IdleTimeout = TimeSpan.FromMilliseconds(100),
        },
    });

    private async Task<(GossipNode, GossipNode)> StartPairAsync()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", null, a);
        await a.JoinAsync(new(Topic));
        await b.JoinAsync(new(Topic));
        return (a, b);
    }
}
