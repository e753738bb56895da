using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Storage;
using static Gossip.Tests.Nodes.LeaveTopicSuite;

namespace Gossip.Tests.Nodes;

/// <summary>What leaving a topic deletes, and when it is refused.</summary>
[Row("G26")]
[Slow]
public sealed class TopicRemovalTests : IDisposable
{
    private static readonly TopicName Orders = new("orders");

    private static readonly ConsumerGroupOptions Quick =
        new() { JoinTimeout = TimeSpan.FromMilliseconds(100) };

    /// <summary>Tables whose rows belong to the node, or outlive a topic on purpose.</summary>
    private static readonly string[] KeptTables =
    [
        "meta", "exclusions", "topics", "position_gaps", "policies", "erasures", "tombstones",
        "unconfirmed_keys", "tail", "cluster_members", "clock_leaps",
    ];

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    /// <summary>
    /// A new table fails this test until the test fills it and leaving empties it (see
    /// SqlLeftTopics), or until it is listed as kept.
    /// </summary>
    [Fact]
    public async Task No_table_and_no_file_keeps_data_of_a_topic_that_was_left()
    {
        await using var store = await SqliteStore.OpenAsync(_directory.Path, default);
        await using var nodes = new Cluster(new(), onDisk: false);
        var node = await nodes.StartAsync("node", options => options with { Topics = [] }, store);
        await node.PublishAsync("orders", "purged");
        await node.PurgeTopicAsync("orders", force: true);
        await node.PublishAsync("orders", "keyed", new() { Key = new("k") });
        await node.PublishAsync("orders", "identified", new() { MessageId = "id" });
        await node.PublishAsync("orders", new byte[200_000]);
        for (var i = 0; i < 20; i++)
        {
            await node.PublishAsync("orders", new byte[100_000]);
        }

        await (await node.SubscribeAsync(Orders, "billing")).AcknowledgeAsync(2);
        await using (await node.Groups.JoinAsync("orders", "mail", Quick))
        {
            await Cluster.UntilAsync(
                async () => (await CountRowsAsync(store)).Contains(("consumer_groups", 1))
                    && (await node.TopicsAsync()).Length == 2,
                () => "the group is not stored");
        }

        await store.Writer.DoAsync(
            (session, _) => session.Execute(
                "INSERT INTO late VALUES(1, 2); INSERT INTO recovered_keys SELECT * FROM keys; "
                + "INSERT INTO entry_ages SELECT log, seq, seq, 1, 1, NULL FROM entries; "
                + "INSERT INTO partition_keys VALUES(1, 0, 7, 2); "
                + "REPLACE INTO partition_key_progress VALUES(1, 2, 1, x'', 0, 0); "
                + "INSERT INTO former_actors(topic, kind, name, position, taken_back, skipped) "
                + "VALUES(1, 0, 'old', 1, 0, '')"),
            default);
        Assert.Empty((await CountRowsAsync(store)).Where(t => t.Rows == 0).Select(t => t.Name));

        await node.LeaveTopicAsync("orders", force: true);

        Assert.Empty((await CountRowsAsync(store)).Where(t => t.Rows > 0).Select(t => t.Name));
        Assert.Empty(await node.TopicsAsync());
        Assert.Empty(node.Groups.List());

        // A payload file is deleted only when no read can still need it.
        await Cluster.UntilAsync(
            () => Task.FromResult(BytesOnDisk() is > 0 and <= 400_000), () => $"{BytesOnDisk()}");
    }

    [Fact]
    public async Task A_deletion_that_a_crash_interrupts_is_finished_by_the_next_start_or_join()
    {
        TopicRef[] topics = [Orders, Cluster.Topic];
        await using (var crashed = await SqliteStore.OpenAsync(_directory.Path, default))
        {
            foreach (var topic in topics)
            {
                await crashed.JoinAsync(topic, null, default);
                var log = new TestLog(topic.Name, 1) { PayloadBytes = 1 };
                await crashed.CommitAsync(log.Append(1, topic == Orders ? 9300 : 5), 1, default);
                await ((IGroupStore)crashed).WriteGroupAsync(new(topic.Id, "mail"), [1], default);
                await ((ITopicRemovalStore)crashed).LeaveAsync(topic, default);
            }

            Assert.Empty(await ((IGroupStore)crashed).ReadGroupsAsync(default));
            await crashed.Writer.DoAsync(
                (session, cache) => session.Transact(
                    () => SqlLeftTopics.DeleteSome(session, cache, topics[0].Id)),
                default);
            Assert.InRange((await CountRowsAsync(crashed)).First(IsEntries).Rows, 6, 9299);
        }

        await using var store = await SqliteStore.OpenAsync(_directory.Path, default);
        await using var nodes = new Cluster(new(), onDisk: false);
        var node = await nodes.StartAsync("node", null, store);

        Assert.Equal(Cluster.Topic, Assert.Single(await node.TopicsAsync()).Name);
        Assert.Empty(await Cluster.ReadAllAsync(node));
        await Cluster.UntilAsync(
            async () => (await CountRowsAsync(store)).All(table => table.Rows == 0),
            () => "rows remain");

        static bool IsEntries((string Name, long Rows) table) => table.Name == "entries";
    }

    [Fact]
    public async Task A_topic_that_is_configured_protected_or_in_use_is_not_left_even_by_force()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var node = await nodes.StartAsync(
            "node", options => options with { Retention = new() { Protected = [new("audit")] } });
        await node.PublishAsync("audit", "kept");
        await node.AttachAsync("read", "counter", () => new Slow(() => { }));
        await using var worker = await node.Groups.JoinAsync("worked", "mail", Quick);
        await Cluster.UntilAsync(
            async () => (await node.TopicsAsync()).Length == 5, () => "no dead-letter topic");
        (string Topic, string Code, string Reason)[] cases =
        [
            ("news", "removal-refused", "gossip.topics"),
            ("audit", "removal-refused", "retention.protected"),
            ("read", "topic-in-use", "topic actor 'counter'"),
            ("worked", "topic-in-use", "consumer group 'mail'"),
            ($"dead-letters/mail/{node.GetTopic(new("worked")).Id}", "removal-refused", "dead"),
            ("absent", "topic-unknown", "not joined"),
        ];

        foreach (var (topic, code, reason) in cases)
        {
            Assert.Contains(
                reason, await RefusedAsync(code, () => node.LeaveTopicAsync(topic, force: true)),
                StringComparison.Ordinal);
        }

        await RefusedAsync("removal-refused", () => node.PurgeTopicAsync("audit", force: true));
        await RefusedAsync("force-required", () => node.PurgeTopicAsync("read"));
        Assert.Equal(5, (await node.TopicsAsync()).Length);
    }

    [Fact]
    public async Task Unacknowledged_entries_of_a_subscription_need_force()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var (node, _) = await StartBothAsync(nodes);
        await node.PublishAsync("orders", "one", new() { Acks = Acks.Peers(1) });
        var subscription = await node.SubscribeAsync(Orders, "billing");
        await subscription.ResetAsync(0);

        Assert.Contains(
            "subscription 'billing' has not acknowledged 1",
            await RefusedAsync("force-required", () => node.LeaveTopicAsync("orders")),
            StringComparison.Ordinal);

        await subscription.AcknowledgeAsync(1);
        await node.LeaveTopicAsync("orders");
    }

    [Fact]
    public async Task Of_two_nodes_that_leave_at_the_same_time_one_keeps_the_entries()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var (node, peer) = await StartBothAsync(nodes);
        await node.PublishAsync("orders", "one", new() { Acks = Acks.Peers(1) });

        Task both = Task.WhenAll(node.LeaveTopicAsync("orders"), peer.LeaveTopicAsync("orders"));

        await RefusedAsync("force-required", () => both);
        var keeper = node.Find(Orders) is null ? peer : node;
        await keeper.PublishAsync("orders", "two");
        Assert.Equal(2, await keeper.CountAsync(Orders, 0));
    }

    [Fact]
    [Quick]
    public async Task Of_two_nodes_that_purge_at_the_same_time_one_keeps_the_entries()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var (node, peer) = await StartBothAsync(nodes);
        await node.PublishAsync("orders", "one", new() { Acks = Acks.Peers(1) });
        await Cluster.UntilAsync(
            async () => await peer.CountAsync(Orders, 0) == 1, () => "not delivered");

        Task both = Task.WhenAll(node.PurgeTopicAsync("orders"), peer.PurgeTopicAsync("orders"));

        await RefusedAsync("force-required", () => both);
        Assert.NotEqual(0, await node.CountAsync(Orders, 0) + await peer.CountAsync(Orders, 0));
    }

    [Fact]
    public async Task The_copy_of_a_stranger_counts_only_if_it_is_an_invited_writer()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var stranger = await nodes.StartAsync("stranger", null);
        var node = await nodes.StartAsync("node", Member(nodes), stranger);
        var plans = await node.Policies.CreateAsync("plans", new(), default);
        await node.Policies.InviteAsync(plans.Name, stranger.Did, new(), default);
        await Task.WhenAll(stranger.JoinAsync(Orders), stranger.JoinAsync(plans));
        await node.PublishAsync("orders", "one", new() { Acks = Acks.Peers(1) });
        await node.PublishAsync(plans.Name.Value, "one", new() { Acks = Acks.Peers(1) });

        await RefusedAsync("force-required", () => node.LeaveTopicAsync("orders"));
        await RefusedAsync("force-required", () => node.PurgeTopicAsync("orders"));
        await node.PurgeTopicAsync(plans.Name.Value);
    }

    [Fact]
    public async Task A_group_that_is_behind_stops_a_purge_and_its_dead_letters_go_with_the_topic()
    {
        await using var nodes = new Cluster(new(), onDisk: false);
        var (node, _) = await StartBothAsync(nodes);
        var letters = $"dead-letters/mail/{node.GetTopic(Orders).Id}";
        await using (await node.Groups.JoinAsync("orders", "mail", Quick))
        {
            await Cluster.UntilAsync(
                () => Task.FromResult(node.Find(new(letters)) is not null), () => "no group");
        }

        await node.PublishAsync("orders", "one", new() { Acks = Acks.Peers(1) });
        await node.PublishAsync(letters, "failed", new() { Acks = Acks.Peers(1) });

        Assert.Contains(
            "consumer group 'mail' has not handled 1",
            await RefusedAsync("force-required", () => node.PurgeTopicAsync("orders")),
            StringComparison.Ordinal);
        await node.LeaveTopicAsync("orders");
        Assert.Equal(Cluster.Topic, Assert.Single(await node.TopicsAsync()).Name);
    }

    [Fact]
    public async Task A_publish_that_races_with_leaving_is_refused_or_survives()
    {
        // A round that meets the stopped topic ends by its timeout.
        await using var nodes = new Cluster(new(), onDisk: false)
        {
            Tune = (_, options) => options with
            {
                Times = options.Times with { RoundTimeout = TimeSpan.FromSeconds(2) },
            },
        };
        var (node, peer) = await StartBothAsync(nodes);
        for (var round = 0; round < 4; round++)
        {
            await node.JoinAsync(Orders);
            await Cluster.CompareAsync(node, 1);
            Task leave = Task.Run(() => node.LeaveTopicAsync("orders"));
            var publishes = new List<Task<Receipt>>();
            while (!leave.IsCompleted && publishes.Count < 50)
            {
                publishes.Add(node.PublishAsync(Orders, new byte[1], default));
                await ((Task)publishes[^1]).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing
                    | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }

            var error = await Record.ExceptionAsync(() => leave);
            Assert.True(error is null or GossipException { Code: "force-required" }, $"{error}");
            foreach (var publish in publishes.Where(publish => publish.IsCompletedSuccessfully))
            {
                var holder = error is null ? peer : node;
                Assert.NotNull(await holder.FindAsync((await publish).Entry));
            }
        }
    }

    [Fact]
    public async Task The_alarm_about_a_peer_ends_when_it_returns_and_shares_no_topic()
    {
        await using var nodes = new Cluster(new(), onDisk: false)
        {
            Tune = (_, options) => options with
            {
                Topics = [],
                Times = options.Times with { PartitionThreshold = TimeSpan.FromSeconds(0.3) },
            },
        };
        var (peer, node) = await StartBothAsync(nodes);
        await Cluster.CompareAsync(node, 1);
        await nodes.KillAsync(peer);
        await Cluster.UntilAsync(
            () => Task.FromResult(!node.Status().Partitions.IsEmpty), () => "no alarm");

        await node.LeaveTopicAsync("orders");
        await (await nodes.StartAsync("node", Member(nodes), node)).JoinAsync(Orders);

        await Cluster.UntilAsync(
            () => Task.FromResult(node.Status().Partitions.IsEmpty), () => "the alarm stays");
    }

    [Fact]
    public async Task A_purge_overwrites_large_messages_in_a_file_that_keeps_a_later_one()
    {
        await using var store = await SqliteStore.OpenAsync(_directory.Path, default);
        await using var nodes = new Cluster(new(), onDisk: false);
        var node = await nodes.StartAsync("node", null, store);
        var (_, plans) = await node.Policies.CreateAsync("plans", new(), default);
        foreach (var letter in "ab")
        {
            var payload = Enumerable.Repeat((byte)letter, 200_000).ToArray();
            await node.PublishAsync(plans, payload, default);
        }

        await node.PurgeTopicAsync(plans.Value, force: true);

        var file = Assert.Single(SegmentFile.AllIn(
            SegmentFile.FolderOf(_directory.File(SqliteStore.FileName)))).Path;
        await Cluster.UntilAsync(
            async () => (await File.ReadAllBytesAsync(file)).AsSpan().IndexOf("aaaaaaaa"u8) < 0,
            () => "the purged message is still in its file");
        var kept = Assert.Single(await node.ReadAsync(plans, 0, 9)).Payloads[0].Data;
        Assert.Equal(200_000, kept.Span.Count((byte)'b'));
    }

    private static async Task<(GossipNode Node, GossipNode Peer)> StartBothAsync(Cluster nodes)
    {
        var peer = await nodes.StartAsync("peer", Member(nodes));
        var node = await nodes.StartAsync("node", Member(nodes), peer);
        await Task.WhenAll(node.JoinAsync(Orders), peer.JoinAsync(Orders));
        return (node, peer);
    }

    private static Task<List<(string Name, long Rows)>> CountRowsAsync(SqlStore store) =>
        store.Writer.WithAsync(
            (session, _) => session
                .Rows("SELECT name FROM pragma_table_list WHERE name NOT GLOB 'sqlite*'")
                .Select(row => row.GetString(0)).Except(KeptTables).ToList()
                .ConvertAll(name => (name, (long)session.Scalar($"SELECT count(*) FROM {name}")!)),
            default);

    private long BytesOnDisk() => new DirectoryInfo(_directory.Path)
        .EnumerateFiles("*", SearchOption.AllDirectories)
        .Sum(file => file.Exists ? file.Length : 0);
}
