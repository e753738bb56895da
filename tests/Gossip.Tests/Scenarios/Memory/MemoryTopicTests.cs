using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Memory;

/// <summary>Memory topics on real nodes with SQLite.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryTopicTests : IAsyncLifetime
{
    private const string Topic = "memory:readings";

    private static readonly TimeSpan Keep = TimeSpan.FromHours(1);
    private static readonly PublishOptions OnePeer = new() { Acks = Acks.Peers(1) };

    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;

    public MemoryTopicTests() => _cluster = new()
    {
        Time = _ => _clock,
        Tune = (_, options) => options with
        {
            Retention = options.Retention with { MemoryKeep = Keep },
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    [Quick]
    public async Task Messages_ids_and_positions_never_reach_the_disk()
    {
        var (a, b) = await StartPairAsync();
        var named = new SubscribeOptions { Name = "reader" };

        var receipt = await a.PublishAsync(Topic, "21.5", OnePeer with { MessageId = "m1" });
        var repeated = await a.PublishAsync(Topic, "21.5", OnePeer with { MessageId = "m1" });
        await foreach (var message in b.SubscribeAsync<string>(Topic, named).Take(1))
        {
            await message.AcknowledgeAsync();
        }

        Assert.Equal(receipt.Id, repeated.Id);
        Assert.Equal(["21.5"], await ReadAllAsync(b));
        Assert.Single(await b.SubscriptionsAsync(new(Topic)));
        foreach (var disk in new[] { a, b }.Select(DiskOf))
        {
            var id = TopicId.OfPublic(new(Topic));
            Assert.Equal(0, (await disk.StatisticsAsync(id, default)).Entries);
            Assert.Empty(await disk.ReadersAsync(id, default));
            Assert.Empty(await ((IMessageIdStore)disk).ReadIdAuthorsAsync(default));
        }
    }

    [Fact]
    public async Task A_restarted_node_gets_back_what_its_peer_has_and_is_not_taken_for_restored()
    {
        var (a, b) = await StartPairAsync();
        await b.PublishAsync(Topic, "before", OnePeer);
        await _cluster.KillAsync(b);
        await a.PublishAsync(Topic, "meanwhile");

        b = await _cluster.StartAsync("b", null, a);
        await HoldAsync(2, b);
        await b.PublishAsync(Topic, "after", OnePeer);

        Assert.Equal(["before", "meanwhile", "after"], await ReadAllAsync(a));
        Assert.Equal(["before", "meanwhile", "after"], await ReadAllAsync(b));
        Assert.False(NodeStore.IsRestored(b));
    }

    [Fact]
    public async Task Only_the_join_survives_a_restart_and_an_old_position_is_refused()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.PublishAsync(Topic, "first");
        var old = await node.SubscribeAsync<string>(Topic).FirstAsync();
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("a", null);
        Assert.NotNull(node.Find(new(Topic)));
        await node.PublishAsync(Topic, "second");
        await node.PublishAsync(Topic, "third");

        var refused = await Assert.ThrowsAsync<GossipException>(async () => await node
            .SubscribeAsync<string>(Topic, new() { Start = StartAt.After(old.Position) })
            .FirstAsync());
        Assert.Equal(GossipErrorCodes.PositionAhead, refused.Code);
        Assert.Contains("start over when the node", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["second", "third"], await ReadAllAsync(node, StartAt.After(old.Cursor)));
    }

    [Fact]
    public async Task A_wrong_clock_expires_nothing_and_the_passing_of_time_does()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.PublishAsync(Topic, "old");
        _clock.Skip(Keep * 0.6);
        await node.PublishAsync(Topic, "new");

        _clock.Shift = TimeSpan.FromDays(400);
        _clock.Skip(Keep * 0.6);

        await HoldAsync(1, node);
        Assert.Equal(["new"], await ReadAllAsync(node));
    }

    [Fact]
    public async Task A_flood_stays_within_its_quota_and_a_stopped_reader_is_told_what_it_missed()
    {
        const int Quota = 128 << 10;
        var node = await _cluster.StartAsync("a", o => o with
        {
            Retention = o.Retention with { Topics = [new("memory:read*") { BytesMax = Quota }] },
        });
        await node.PublishAsync("memory:quiet", "stays");
        await node.PublishAsync(Topic, "0");
        await using var reader = node.SubscribeAsync<string>(Topic).GetAsyncEnumerator();
        await reader.MoveNextAsync();

        for (var i = 1; i <= 1000; i++)
        {
            await node.PublishAsync(Topic, $"{i}", new() { MessageId = $"{i}" });
        }

        await reader.MoveNextAsync();
        Assert.InRange(reader.Current.MissedEntries, 1000 - (Quota >> 10), 990);
        Assert.Equal($"{reader.Current.MissedEntries + 1}", reader.Current.Value);
        Assert.Equal(["stays"], await ReadAllAsync(node, topic: "memory:quiet"));
        Assert.Contains(
            node.Limits(), use => use is { Limit: LimitKind.MemoryBytesPerTopic, Rejected: > 0 });
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Limits().Any(use =>
                use is { Who: Topic, Max: Quota, Option: "retention.topics" })),
            () => "the topic's own quota is not shown");

        // The id has gone with its entry.
        await node.PublishAsync(Topic, "1", new() { MessageId = "1" });
        Assert.Equal("1", (await ReadAllAsync(node))[^1]);
    }

    [Fact]
    public async Task The_shared_quota_shrinks_the_largest_topics_and_spares_a_small_one()
    {
        const int Quota = 256 << 10;
        var node = await _cluster.StartAsync("a", o => o with
        {
            Retention = o.Retention with { MemoryBytesMax = Quota },
        });
        await node.PublishAsync("memory:quiet", "stays");

        for (var i = 0; i < 200; i++)
        {
            await node.PublishAsync($"memory:loud-{i % 2}", new string('x', 10_000));
        }

        await Cluster.UntilAsync(
            async () => (await node.TopicsAsync()).Sum(t => t.Statistics.Bytes) <= Quota,
            () => "the topics have not shrunk");
        Assert.Equal(["stays"], await ReadAllAsync(node, topic: "memory:quiet"));
        Assert.NotEmpty(await ReadAllAsync(node, topic: "memory:loud-0"));
    }

    [Fact]
    public async Task A_new_node_delivers_what_is_left_of_logs_whose_beginnings_are_gone()
    {
        var (a, b) = await StartPairAsync(o => o with
        {
            Retention = o.Retention with { MemoryTopicBytesMax = 64 << 10 },
        });
        await b.PublishAsync(Topic, "gone", OnePeer);
        for (var i = 0; i < 700; i++)
        {
            await a.PublishAsync(Topic, $"{i}");
        }

        await _cluster.StopAsync(b);
        var c = await _cluster.StartAsync("c", null, a);
        await c.JoinAsync(new(Topic));

        var last = await c.SubscribeAsync<string>(Topic).FirstAsync(m => m.Value == "699");
        Assert.Equal(await ReadAllAsync(a), await ReadAllAsync(c));
        Assert.False(last.IsLate);
        await Cluster.CompareAsync(c, 1);
    }

    [Fact]
    public async Task A_revocation_and_a_rotated_key_outlast_the_restart_of_all_nodes()
    {
        var owner = await _cluster.StartAsync("owner", null);
        var member = await _cluster.StartAsync("member", null, owner);
        var revoked = await _cluster.StartAsync("revoked", null, owner);
        var topic = await owner.CreateTopicAsync("memory:presence");
        await owner.ShareAsync(topic, member);
        await owner.ShareAsync(topic, revoked);
        foreach (var node in new[] { member, revoked })
        {
            await Cluster.UntilAsync(
                async () => (await StatusAsync(node, topic)).Policy?.Members.Length == 2,
                () => "the policy has not arrived");
            await node.PublishAsync(topic, "here", OnePeer);
        }

        await _cluster.StopAsync(revoked);
        await owner.Policies.RevokeAsync(new(topic), revoked.Did);
        await member.RotateKeyAsync();
        await Cluster.CompareAsync(owner, 1);
        await _cluster.StopAsync(member);
        await _cluster.StopAsync(owner);

        owner = await _cluster.StartAsync("owner", null);
        Assert.Empty(await ReadAllAsync(owner, topic: topic));
        member = await _cluster.StartAsync("member", null, owner);
        revoked = await _cluster.StartAsync("revoked", null, owner);
        await member.PublishAsync(topic, "back", OnePeer);
        await Cluster.CompareAsync(owner, 2);

        Assert.Equal(["back"], await ReadAllAsync(owner, topic: topic));
        Assert.Empty(await ReadAllAsync(revoked, topic: topic));
        Assert.Equal([$"{member.Did}"], await owner.WaitForPeersOfAsync(topic));
    }

    [Fact]
    public async Task Leaving_drops_the_messages_and_an_erasure_is_refused()
    {
        var node = await _cluster.StartAsync("a", null);
        await node.JoinAsync(new(Topic));
        var receipt = await node.PublishAsync(new TopicName(Topic), "first", default);

        var refused = await Assert.ThrowsAsync<GossipException>(
            () => node.EraseAsync(receipt.Entry, force: true));
        await node.LeaveTopicAsync(Topic, force: true);
        await node.PublishAsync(Topic, "again");

        Assert.Equal(GossipErrorCodes.TopicInMemory, refused.Code);
        Assert.Null(await node.FindAsync(receipt.Entry));
        Assert.Equal(["again"], await ReadAllAsync(node));
    }

    private static IEntryStore DiskOf(GossipNode node) =>
        GossipSetup.Of(node.System)!.Resources.Store;

    private static async Task<TopicStatus> StatusAsync(GossipNode node, string topic) =>
        (await node.TopicsAsync()).Single(status => status.Name.Value == topic);

    private static Task HoldAsync(int messages, GossipNode node) => Cluster.UntilAsync(
        async () => (await ReadAllAsync(node)).Count == messages,
        () => $"the node does not hold {messages} messages");

    private static async Task<List<string>> ReadAllAsync(
        GossipNode node, StartAt? start = null, string topic = Topic) => await node
        .SubscribeAsync<string>(
            topic, new() { Start = start ?? StartAt.Beginning, StopAtEnd = true })
        .Select(message => message.Value).ToListAsync();

    private async Task<(GossipNode, GossipNode)> StartPairAsync(
        Func<GossipOptions, GossipOptions>? with = null)
    {
        var a = await _cluster.StartAsync("a", with);
        var b = await _cluster.StartAsync("b", with, a);
        await a.JoinAsync(new(Topic));
        await b.JoinAsync(new(Topic));
        return (a, b);
    }
}
