using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>Limits for single topics on members that can be cut off, each with its own clock.
/// </summary>
[Row("G38")]
[Slow]
public sealed class TopicLimitsTests : IAsyncLifetime, IDisposable
{
    private const string News = "news";
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TopicLimits OneMinute = new(News) { Keep = Minute };
    private static readonly PublishOptions Expiring = new() { TimeToLive = Minute };

    private readonly ConcurrentDictionary<string, ShiftedClock> _clocks = new();
    private readonly MemoryNetwork _network = new();
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private bool _usesSockets;
    private int _witnesses;

    private Cluster Nodes => field ??= new(_usesSockets ? null : _network)
    {
        Logs = _log,
        Time = name => _clocks.GetOrAdd(name, _ => new()),
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task A_flood_in_a_topic_with_a_small_limit_deletes_nothing_from_another_topic(
        int graceSeconds)
    {
        var source = await StartAsync("source", new());
        var node = await StartAsync("node", new()
        {
            BytesMax = 100_000,
            Grace = TimeSpan.FromSeconds(graceSeconds),
            Topics = [new("flood/*") { BytesMax = 20_000 }],
        }, source);
        await PublishAsync(source, News, "n", count: 20, bytes: 1000);
        await Cluster.ConvergeAsync(20, source, node);
        await source.JoinAsync(new TopicName("flood/1"));
        await node.JoinAsync(new TopicName("flood/1"));

        // During its first catch-up, the node would not fetch more than its quota.
        Assert.True(await node.WaitForCatchUpAsync("flood/1"));
        Skip(2 * Minute, "node");

        await PublishAsync(source, "flood/1", "f", count: 50, bytes: 5000);
        await UntilAsync(node, "flood/1", topic => topic.Position == 50);
        await SweepAsync(node, "node", TimeSpan.Zero);
        Skip(2 * Minute, "node");

        await UntilAsync(node, "flood/1", topic => topic.Statistics.Bytes <= 20_000);
        Assert.Equal(20, (await Cluster.ReadAllAsync(node)).Count);
    }

    [Fact]
    public async Task The_quota_of_the_node_takes_unconfirmed_entries_only_from_the_flooded_topic()
    {
        var node = await StartAsync("node", new()
        {
            BytesMax = 100_000,
            Grace = TimeSpan.Zero,
            Topics = [new("flood") { BytesMax = 20_000 }],
        });
        await PublishAsync(node, News, "n", count: 20, bytes: 1000);
        await PublishAsync(node, "flood", "f", count: 50, bytes: 5000);

        var flood = await UntilAsync(node, "flood", topic => topic.Statistics.Bytes < 80_000);
        Assert.InRange(flood.Statistics.Bytes, 60_000, 80_000);
        Assert.Equal(20, (await Cluster.ReadAllAsync(node)).Count);
        await Cluster.UntilAsync(
            async () => (await node.GrowthWarningsAsync(default)).Any(warning =>
                warning.Text.Contains("no peer has confirmed", StringComparison.Ordinal)),
            () => "There is no warning about unconfirmed entries.");
    }

    [Fact]
    public async Task An_instance_that_keeps_a_minute_fetches_no_history_and_loses_nothing()
    {
        var store = await StartAsync("store", new());
        await PublishAsync(store, News, "o", count: 1100);
        Skip(10 * Minute, "store");
        await PublishAsync(store, News, "r", count: 2);

        var small = await StartAsync("small", new() { Topics = [OneMinute] }, store);
        await small.PublishAsync(News, "p", new() { Acks = Acks.Peers(1) });
        var copy = await UntilAsync(small, News, IsCaughtUp);
        Assert.Equal(("prr", 3), (await ReadAsync(small), copy.Position));

        _network.Cut("store", "small");
        for (var minute = 0; minute < 10; minute++)
        {
            await PublishAsync(small, News, "x", count: 1);
            Skip(Minute, "small");
        }

        Skip(2 * Minute, "small");
        await ExpectAsync(small, "rxxxxxxxxxx");
        _network.Heal("store", "small");
        await ExpectAsync(store, $"{new string('o', 1100)}prrxxxxxxxxxx");
        await ExpectAsync(small, "r");
    }

    [Fact]
    public async Task A_new_node_fetches_its_quota_of_all_logs_and_no_more_after_a_restart()
    {
        var first = await StartAsync("first", new());
        var second = await StartAsync("second", new(), first);
        for (var turn = 0; turn < 10; turn++)
        {
            await PublishAsync(turn % 2 == 0 ? first : second, News, $"{turn}", 4, 10_000);
            await Cluster.ConvergeAsync(4 * (turn + 1), first, second);
            Skip(TimeSpan.FromSeconds(2), "first", "second");
        }

        GossipRetentionOptions quota = new() { Topics = [new("n*") { BytesMax = 105_000 }] };
        var small = await StartAsync("small", quota, first, second);
        await UntilAsync(small, News, IsCaughtUp);
        await Nodes.StopAsync(small);
        small = await StartAsync("small", quota, first, second);
        await Cluster.CompareAsync(small, peers: 2);

        Assert.Equal("7788889999", await ReadAsync(small));
        Assert.Equal(10, (await Cluster.StatusAsync(small)).Position);
    }

    [Fact]
    public async Task A_new_node_skips_the_history_of_an_owned_topic_but_not_its_policy()
    {
        var owner = await StartAsync("owner", new());
        var plans = await owner.Policies.CreateAsync("plans", new());
        await PublishAsync(owner, plans.Name.Value, "o", count: 5);
        Skip(10 * Minute, "owner");
        var small = await StartAsync(
            "small", new() { Topics = [OneMinute with { Topic = $"*@{owner.Did}" }] }, owner);
        await owner.Policies.InviteAsync(plans.Name, small.Did, new(), default);

        await small.JoinAsync(plans);

        Assert.Equal(1, (await UntilAsync(small, plans.Name.Value, IsCaughtUp)).Position);
    }

    [Theory]
    [InlineData("stranger")]
    [InlineData("topic actor")]
    [InlineData("latest values")]
    [InlineData("equal limits")]
    public async Task History_is_fetched_if_it_may_be_needed_or_its_age_is_not_trusted(string why)
    {
        const string Other = "other";
        GossipRetentionOptions minute = new() { Topics = [OneMinute with { Topic = Other }] };
        var store = await StartAsync("store", why == "equal limits" ? minute : new());
        await PublishAsync(store, Other, "o", count: 5);
        if (why == "latest values")
        {
            await store.OpenLatestAsync(
                Other, new() { Keep = TimeSpan.FromDays(1), AllowMessagesWithoutKey = true });
        }

        Skip(10 * Minute, "store");
        var small = why == "stranger"
            ? await Nodes.StartAsync("small", o => o with { Retention = minute }, store)
            : await StartAsync("small", minute, store);

        await (why == "topic actor"
            ? small.AttachAsync(Other, "actor", () => new EventWriter())
            : (Task)small.JoinAsync(new TopicName(Other)));

        await UntilAsync(small, Other, topic => topic.Position == 5);
    }

    [Fact]
    public async Task History_is_fetched_if_a_setting_names_the_topic_for_latest_values()
    {
        var store = await StartAsync("store", new());
        await PublishAsync(store, News, "o", count: 5);
        Skip(10 * Minute, "store");

        var small = await Nodes.StartAsync(
            "small",
            options => options with
            {
                MemberSecretFile = Nodes.DirectoryOf("secret"),
                Retention = new() { Topics = [OneMinute] },
                LatestTopics = [new(TopicId.OfPublic(new(News)), new(News))],
            },
            store);

        Assert.Equal(5, (await UntilAsync(small, News, IsCaughtUp)).Position);
    }

    [Fact]
    public async Task A_peer_that_keeps_less_counts_for_nothing_until_its_limits_are_as_long()
    {
        var node = await StartAsync("node", new() { Topics = [new(News) { Keep = 5 * Minute }] });
        var peer = await StartAsync("peer", new(), node);
        await peer.DeclareLimitsAsync(OneMinute);
        await UntilAsync(node, News, topic => topic.Limits.ShorterPeers.Contains(peer.Did));
        await PublishAsync(node, News, "a", count: 3);
        await Cluster.ConvergeAsync(3, node, peer);
        await Cluster.CompareAsync(node, peers: 1);

        var once = new PublishOptions { Acks = Acks.Peers(1), MessageId = "id" };
        var brief = once with { AcksTimeout = TimeSpan.FromSeconds(1) };
        var missing = await Assert.ThrowsAsync<AcknowledgementException>(
            () => node.PublishAsync(News, "b", brief));
        Assert.Contains(
            $"shorter than this node's: {peer.Did.Tail}", missing.Message,
            StringComparison.Ordinal);
        var refusal = await Assert.ThrowsAsync<GossipException>(() => node.PurgeTopicAsync(News));
        Assert.Equal("force-required", refusal.Code);
        await SweepAsync(node, "node", 10 * Minute);
        Assert.Equal("aaab", await ReadAsync(node));

        await peer.DeclareLimitsAsync(new(News) { Keep = 5 * Minute });
        await node.PublishAsync(News, "b", once);
        await ExpectAsync(node, "");
    }

    [Fact]
    public async Task Entries_that_a_peer_has_skipped_are_neither_released_nor_acknowledged()
    {
        var node = await StartAsync("node", new() { Topics = [new(News) { Keep = 5 * Minute }] });
        var once = new PublishOptions { MessageId = "id" };
        await node.PublishAsync(News, "a", once);
        await PublishAsync(node, News, "b", count: 2);
        await SweepAsync(node, "node", 10 * Minute);
        var peer = await StartAsync("peer", new() { Topics = [OneMinute] }, node);
        Assert.Equal(1, (await UntilAsync(peer, News, IsCaughtUp)).Position);
        await Nodes.StopAsync(peer);
        await StartAsync("peer", new(), node);
        await node.PublishAsync(News, "c", new() { Acks = Acks.Peers(1) });

        await SweepAsync(node, "node", TimeSpan.Zero);

        Assert.Equal("abbc", await ReadAsync(node));
        var again = once with { Acks = Acks.Peers(1), AcksTimeout = TimeSpan.FromSeconds(1) };
        await Assert.ThrowsAsync<AcknowledgementException>(
            () => node.PublishAsync(News, "a", again));
    }

    [Fact]
    public async Task A_peer_that_deletes_later_entries_is_no_holder_of_one_that_it_has_skipped()
    {
        var node = await StartAsync("node", new());
        var once = new PublishOptions { MessageId = "id" };
        await node.PublishAsync(News, "a", once);
        await PublishAsync(node, News, "b", count: 2);
        await SweepAsync(node, "node", 10 * Minute);
        var peer = await StartAsync("peer", new() { Topics = [OneMinute] }, node);
        Assert.Equal(1, (await UntilAsync(peer, News, IsCaughtUp)).Position);
        await Nodes.StopAsync(peer);
        peer = await StartAsync("peer", new() { Keep = 30 * Minute }, node);
        await node.PublishAsync(News, "c", new() { Acks = Acks.Peers(1) });
        Skip(31 * Minute, "peer");
        await ExpectAsync(peer, "c");
        await node.PublishAsync(News, "d", new() { Acks = Acks.Peers(1) });

        var again = once with { Acks = Acks.Peers(1), AcksTimeout = TimeSpan.FromSeconds(1) };
        await Assert.ThrowsAsync<AcknowledgementException>(
            () => node.PublishAsync(News, "a", again));
    }

    [Fact]
    public async Task Entries_from_before_a_key_rotation_stay_until_a_peer_holds_them()
    {
        // On the memory network, the cluster supplies keys, and those cannot be rotated.
        _usesSockets = true;
        GossipRetentionOptions minute = new() { Topics = [OneMinute] };
        var node = await StartAsync("node", minute);
        await PublishAsync(node, News, "a", count: 3);
        await node.RotateKeyAsync();
        await Nodes.StopAsync(node);
        node = await StartAsync("node", minute);

        await SweepAsync(node, "node", 10 * Minute);
        Assert.Equal("aaa", await ReadAsync(node));

        var peer = await StartAsync("peer", new(), node);
        await ExpectAsync(peer, "aaa");
        await UntilAsync(node, News, topic => topic.Rows.Any(row => row.Holdings.Floor >= 3));
    }

    [Fact]
    public async Task An_owner_without_a_disk_releases_no_unsent_entries()
    {
        var hub = await Nodes.StartAsync("hub", options => options with { DataDirectory = null });
        var site = await StartAsync("site", new() { KeepUnsent = true, Keep = 5 * Minute }, hub);
        var plans = await hub.Policies.CreateAsync("plans", new());
        await SendToOwnerAsync(site, hub, plans);

        await SweepAsync(site, "site", 10 * Minute);

        Assert.Equal(3, await site.CountAsync(plans.Name, 0));
    }

    [Fact]
    public async Task An_owner_that_keeps_less_releases_no_unsent_entries()
    {
        var hub = await StartAsync("hub", new());
        var site = await StartAsync("site", new() { KeepUnsent = true, Keep = 5 * Minute }, hub);
        var plans = await hub.Policies.CreateAsync("plans", new());
        var name = plans.Name.Value;
        await hub.DeclareLimitsAsync(OneMinute with { Topic = name });
        await SendToOwnerAsync(site, hub, plans);

        await SweepAsync(site, "site", 10 * Minute);
        Assert.Equal(3, await site.CountAsync(plans.Name, 0));

        await hub.DeclareLimitsAsync(new(name) { Keep = TimeSpan.Zero });
        await UntilAsync(site, name, topic => topic.Rows.Any(row => row.Holdings.Floor >= 3));
    }

    [Fact]
    public async Task An_evacuation_does_not_count_a_peer_that_keeps_less()
    {
        var node = await StartAsync("node", new());
        var peer = await StartAsync("peer", new() { Topics = [OneMinute] }, node);
        await PublishAsync(node, News, "a", count: 3);
        await Cluster.ConvergeAsync(3, node, peer);
        await Cluster.CompareAsync(node, peers: 1);

        await Nodes.StopAsync(node);

        Assert.NotEmpty(_log.With("3 in 'news'"));
    }

    [Fact]
    public async Task In_a_memory_topic_a_peer_with_shorter_limits_counts()
    {
        const string Live = "memory:live";
        var node = await StartAsync("node", new() { Topics = [new("*") { Keep = 9 * Minute }] });
        var peer = await StartAsync(
            "peer", new() { Topics = [new("memory:*") { Keep = Minute / 2 }] }, node);
        await peer.JoinAsync(new TopicName(Live));

        await node.PublishAsync(Live, "a", new() { Acks = Acks.Peers(1) });

        var own = (await UntilAsync(node, Live, _ => true)).Limits;
        var theirs = (await UntilAsync(peer, Live, _ => true)).Limits;
        Assert.Equal((Minute, "retention.memory-keep"), (own.Keep, own.KeepReason));
        Assert.Equal((Minute / 2, "retention.topics: memory:*"), (theirs.Keep, theirs.KeepReason));
    }

    [Fact]
    public async Task A_setting_overrides_a_library_and_can_extend_the_limit_of_the_node()
    {
        var node = await StartAsync("node", new()
        {
            Keep = 5 * Minute,
            Topics = [new(News) { Keep = 60 * Minute }],
        });
        await node.DeclareLimitsAsync(OneMinute with { BytesMax = 1_000_000 });
        await node.DeclareLimitsAsync(new("chat") { Keep = 60 * Minute });
        await PublishAsync(node, News, "n", count: 3);
        await PublishAsync(node, "chat", "c", count: 3);

        Skip(10 * Minute, "node");

        var chat = await UntilAsync(node, "chat", topic => topic.Statistics.Entries == 1);
        var news = await Cluster.StatusAsync(node);
        Assert.Equal((5 * Minute, "retention.keep"), (chat.Limits.Keep, chat.Limits.KeepReason));
        Assert.Equal(
            (3, 60 * Minute, "retention.topics: news", 1_000_000, "library"),
            (news.Statistics.Entries, news.Limits.Keep, news.Limits.KeepReason,
                news.Limits.BytesMax, news.Limits.BytesMaxReason));
    }

    [Theory]
    [InlineData(true, "cde")]
    [InlineData(false, "aabcde")]
    public async Task Expired_entries_are_deleted_up_to_the_first_that_has_not_expired(
        bool isOn, string expected)
    {
        var node = await StartAsync("node", new() { DeleteExpired = isOn });
        await node.PublishManyAsync(News, ["a", "a"], Expiring);
        await node.PublishAsync(News, "b", Expiring);
        await node.PublishAsync(News, "c", new() { TimeToLive = 60 * Minute });
        await node.PublishAsync(News, "d", Expiring);
        await node.PublishAsync(News, "e", Expiring);

        await SweepAsync(node, "node", 5 * Minute);
        await ExpectAsync(node, expected);
        Skip(60 * Minute, "node");
        await ExpectAsync(node, isOn ? "e" : expected);
    }

    [Theory]
    [InlineData("topic actor")]
    [InlineData("latest values")]
    [InlineData("clock")]
    public async Task Expired_entries_stay_if_they_are_replayed_or_the_clock_is_in_doubt(string why)
    {
        var node = await StartAsync("node", new() { DeleteExpired = true });
        await node.PublishAsync(News, "a", Expiring);
        await node.PublishAsync(News, "b", Expiring);
        if (why == "topic actor")
        {
            await node.AttachAsync(News, "actor", () => new EventWriter());
        }
        else if (why == "latest values")
        {
            await node.OpenLatestAsync(
                News, new() { Keep = TimeSpan.FromDays(1), AllowMessagesWithoutKey = true });
        }
        else
        {
            _clocks["node"].Shift = TimeSpan.FromDays(2);
            await SweepAsync(node, "node", TimeSpan.Zero);
        }

        await SweepAsync(node, "node", 5 * Minute);

        Assert.Equal("ab", await ReadAsync(node));
    }

    private static async Task SendToOwnerAsync(GossipNode site, GossipNode hub, TopicRef plans)
    {
        var name = plans.Name.Value;
        await hub.Policies.InviteAsync(plans.Name, site.Did, new() { Writes = true }, default);
        await site.JoinAsync(plans);
        await UntilAsync(site, name, topic => topic.Policy?.MayWrite == true);
        await PublishAsync(site, name, "s", count: 3);
        await UntilAsync(hub, name, topic => topic.Position == 3);
        await Cluster.CompareAsync(site, peers: 1);
    }

    private static bool IsCaughtUp(TopicStatus topic) =>
        topic is { Condition: TopicCondition.Current, Lost.IsEmpty: true, Position: > 0 }
        && topic.Lags.Any(lag => lag.ComparedAt > 0);

    private static async Task PublishAsync(
        GossipNode node, string topic, string text, int count, int bytes = 1)
    {
        for (var i = 0; i < count; i++)
        {
            await node.PublishAsync(topic, text.PadRight(bytes));
        }
    }

    /// <summary>Returns the first characters of the messages that are left, sorted.</summary>
    private static async Task<string> ReadAsync(GossipNode node) =>
        string.Concat((await Cluster.ReadAllAsync(node)).Select(text => text[0]).Order());

    private static Task ExpectAsync(GossipNode node, string expected)
    {
        var held = "";
        return Cluster.UntilAsync(
            async () => (held = await ReadAsync(node)) == expected,
            () => $"The node has {held} instead of {expected}.");
    }

    private static async Task<TopicStatus> UntilAsync(
        GossipNode node, string topic, Predicate<TopicStatus> isReached)
    {
        TopicStatus status = null!;
        await Cluster.UntilAsync(
            async () => isReached(
                status = (await node.TopicsAsync(default)).Single(t => t.Name.Value == topic)),
            () => $"The topic is {status}.");
        return status;
    }

    /// <summary>
    /// Lets time pass, and then waits for a whole sweep: two deletions from a topic whose policy
    /// keeps nothing.
    /// </summary>
    private async Task SweepAsync(GossipNode node, string name, TimeSpan passed)
    {
        Skip(passed, name);
        var terms = new PolicyTerms { Keep = TimeSpan.FromSeconds(1) };
        var witness = (await node.Policies.CreateAsync($"witness{_witnesses++}", terms)).Name;
        for (var sweep = 0; sweep < 2; sweep++)
        {
            await PublishAsync(node, witness.Value, "w", count: 2);
            Skip(TimeSpan.FromSeconds(2), name);
            await UntilAsync(node, witness.Value, topic => topic.Rows.Any(
                row => row.Holdings is { Head: > 1 } held && held.Floor == held.Head));
        }
    }

    private void Skip(TimeSpan time, params string[] nodes) =>
        Array.ForEach(nodes, node => _clocks[node].Skip(time));

    private Task<GossipNode> StartAsync(
        string name, GossipRetentionOptions retention, params GossipNode[] bootstrap) =>
        Nodes.StartAsync(
            name,
            options => options with
            {
                MemberSecretFile = Nodes.DirectoryOf("secret"),
                Retention = retention with
                {
                    Grace = retention.BytesMax > 0 ? retention.Grace : TimeSpan.Zero,
                    SweepInterval = TimeSpan.FromMilliseconds(100),
                },
                Times = options.Times with
                {
                    CatchUpTimeout = 2 * Minute,
                    IdleTimeout = 60 * Minute,
                    RedialMax = TimeSpan.FromSeconds(1),
                },
            },
            bootstrap);
}
