using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Nodes;

/// <summary>Leaving, joining again and purging, with each kind of store.</summary>
public abstract class LeaveTopicSuite : IAsyncLifetime
{
    private static readonly TopicName News = Cluster.Topic;
    private readonly LoggedWarnings _warnings = new();
    private IEntryStore? _store;

    protected LeaveTopicSuite() => Nodes = new(new(), onDisk: false)
    {
        Logs = _warnings,
        Tune = (_, options) => options with { Topics = [] },
    };

    private Cluster Nodes { get; }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Nodes.DisposeAsync();
        await (_store?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [StoreFact]
    public async Task A_topic_stays_left_and_a_later_join_reuses_no_slot_and_no_position()
    {
        var (node, peer) = await StartBothAsync();
        var first = (await Cluster.PublishAsync(node, "one"))[0];
        await Cluster.PublishAsync(peer, "two");
        await Cluster.ConvergeAsync(2, node, peer);
        await using var reader = node.SubscribeAsync(News, 2).GetAsyncEnumerator();
        var next = reader.MoveNextAsync().AsTask();

        Assert.Equal(2, (await node.LeaveTopicAsync("news")).Messages);

        await RefusedAsync("topic-unknown", () => next);
        Assert.DoesNotContain(
            node.ActorTree(), actor => actor.Path.EndsWith("/news", StringComparison.Ordinal));
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(peer)).Lags.IsEmpty, () => "a lag remains");
        await Nodes.StopAsync(node);
        node = await StartAsync();
        Assert.Empty(await node.TopicsAsync());

        // Without its peer, nothing tells the node which slots it has used.
        await node.JoinAsync(News);
        Assert.Empty(await Cluster.ReadAllAsync(node));
        Assert.NotEqual(first.Dot.Log, (await Cluster.PublishAsync(node, "three"))[0].Dot.Log);
        await Nodes.StopAsync(node);
        node = await StartAsync(peer);
        await Cluster.ConvergeAsync(3, node, peer);
        await RefusedAsync("position-ahead", () => node.ReadAsync(News, 2, 9));
        Assert.Equal(["three"], (await Cluster.ReadAllAsync(node)).Take(1));
        Assert.All(await node.ReadAsync(News, 0, 9), entry => Assert.Null(entry.Missed));
        Assert.Empty(await peer.ClosedLogsAsync());
    }

    [StoreFact]
    public async Task A_running_node_joins_again_without_an_alarm()
    {
        var (node, peer) = await StartBothAsync();
        for (var round = 1; round <= 3; round++)
        {
            await Cluster.PublishAsync(node, $"{round}");
            await Cluster.ConvergeAsync(round, node, peer);
            await node.LeaveTopicAsync("news");
            Assert.Null(node.Find(News));
            Assert.True(await node.JoinAsync(News));
            await Cluster.ConvergeAsync(round, node, peer);
        }

        await Cluster.CompareAsync(node, 1);
        Assert.Equal(["1", "2", "3"], await Cluster.ReadAllAsync(node));
        Assert.Empty(node.Status().Twins);
        Assert.Equal(0, node.Status().Counters["restarts"]);
        Assert.Empty(_warnings.With("news"));
    }

    [StoreFact]
    public async Task An_outdated_peer_restores_neither_an_erased_message_nor_a_revoked_member()
    {
        var (node, peer) = await StartBothAsync();
        var plans = await node.Policies.CreateAsync("plans", new(), default);
        await node.Policies.InviteAsync(plans.Name, peer.Did, new(), default);
        await peer.JoinAsync(plans);
        var secret = (await Cluster.PublishAsync(node, "secret"))[0];
        await Cluster.PublishAsync(node, "plain");
        await Cluster.ConvergeAsync(2, node, peer);
        await Cluster.UntilAsync(
            async () => (await StatusAsync(peer, plans)).Policy?.MayWrite == true,
            () => "the peer is not invited");
        await Nodes.StopAsync(node);
        node = await StartAsync();
        await node.EraseAsync(secret.Entry);
        await node.Policies.RevokeAsync(plans.Name, peer.Did);
        await node.PublishAsync(plans.Name, "draft"u8.ToArray(), default);

        await node.LeaveTopicAsync("news", force: true);
        Assert.Equal(1, (await node.LeaveTopicAsync($"{plans}", force: true)).Messages);
        await Nodes.StopAsync(node);
        node = await StartAsync(peer);
        await RefusedAsync("topic-ambiguous", () => node.PublishAsync("plans", "not public"));
        await node.JoinAsync(News);
        await node.JoinAsync(plans);

        await Cluster.UntilAsync(
            async () => (await Cluster.ReadAllAsync(node)).Contains("plain"), () => "no entries");
        Assert.Equal(["plain"], await Cluster.ReadAllAsync(node));
        var policy = (await StatusAsync(node, plans)).Policy!;
        Assert.Equal(node.Did, policy.Owner);
        Assert.DoesNotContain(policy.Members, member => member.Did == peer.Did);
        await node.PublishAsync(plans.Name, "later"u8.ToArray(), default);
        Assert.Single(await node.ReadAsync(plans.Name, 0, 9));
        await node.Policies.InviteAsync(plans.Name, peer.Did, new(), default);
        await Cluster.UntilAsync(
            async () => await peer.CountAsync(plans.Name, 0) == 1, () => "not invited again");
    }

    [StoreFact]
    public async Task The_name_of_an_owned_topic_is_free_after_leaving_but_not_its_positions()
    {
        var node = await StartAsync();
        var old = await node.Policies.CreateAsync("plans", new(), default);
        await node.PublishAsync(old.Name, "old"u8.ToArray(), default);
        var refusal =
            await RefusedAsync("force-required", () => node.LeaveTopicAsync(old.Name.Value));
        Assert.Contains("this node owns it", refusal, StringComparison.Ordinal);
        await node.LeaveTopicAsync(old.Name.Value, force: true);

        var fresh = await node.Policies.CreateAsync("plans", new(), default);
        await node.PublishAsync(fresh.Name, "new"u8.ToArray(), default);

        await RefusedAsync("position-ahead", () => node.ReadAsync(fresh.Name, 1, 9));
        await RefusedAsync("store-named", () => node.JoinAsync(old));
        await RefusedAsync("topic-unknown", () => node.LeaveTopicAsync($"{old}", force: true));
        await node.LeaveTopicAsync($"{fresh}", force: true);
        Assert.True(await node.JoinAsync(old));
        Assert.Equal(old.Id, Assert.Single(await node.TopicsAsync()).Id);
    }

    [StoreFact]
    public async Task Purged_messages_stay_away_and_new_ones_are_replicated()
    {
        var (node, peer) = await StartBothAsync();
        await Cluster.PublishAsync(node, "own");
        await Cluster.PublishAsync(peer, "other");
        await Cluster.ConvergeAsync(2, node, peer);

        // A purge takes what is delivered, and the store counts an entry shortly before that.
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(node)).Delivered == 2, () => "not delivered");

        var purged = await node.PurgeTopicAsync("news");

        Assert.Equal((2, 0), (purged.Messages, purged.RemainingMessages));
        await Nodes.StopAsync(node);
        node = await StartAsync(peer);
        await Cluster.CompareAsync(node, 1);
        Assert.Empty(await Cluster.ReadAllAsync(node));

        // The roots are equal, but the peer now has the only copies.
        await RefusedAsync("force-required", () => peer.LeaveTopicAsync("news"));
        await Cluster.PublishAsync(node, "new");
        await Cluster.PublishAsync(peer, "new");
        await Cluster.CompareAsync(node, 1);
        Assert.Equal(["new", "new"], await Cluster.ReadAllAsync(node));
        Assert.Equal(2, (await node.ReadAsync(News, 0, 9))[0].Missed?.Count);
        Assert.Equal(4, (await Cluster.ReadAllAsync(peer)).Count);
    }

    [StoreFact]
    public async Task A_purge_of_an_owned_topic_keeps_the_last_entry_and_new_members_catch_up()
    {
        var (node, peer) = await StartBothAsync();
        var plans = await node.Policies.CreateAsync("plans", new(), default);
        foreach (var text in new[] { "a", "b", "c" })
        {
            await node.PublishAsync(plans.Name, Encoding.UTF8.GetBytes(text), default);
        }

        await RefusedAsync("force-required", () => node.PurgeTopicAsync(plans.Name.Value));
        var purged = await node.PurgeTopicAsync(plans.Name.Value, force: true);

        Assert.Equal((2, 1), (purged.Messages, purged.RemainingMessages));
        await node.Policies.InviteAsync(plans.Name, peer.Did, new(), default);
        await peer.JoinAsync(plans);
        await Cluster.UntilAsync(
            async () => await peer.CountAsync(plans.Name, 0) == 1, () => "not delivered");
        await Cluster.CompareAsync(node, 1);
    }

    /// <summary>Opens the store of the node under test, again after each restart.</summary>
    protected abstract Task<IEntryStore> OpenAsync();

    /// <summary>Returns the message of the expected error.</summary>
    internal static async Task<string> RefusedAsync(string code, Func<Task> call)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(call);
        Assert.Equal(code, refusal.Code);
        return refusal.Message;
    }

    /// <summary>Makes a node a cluster member, whose copies count.</summary>
    internal static Func<GossipOptions, GossipOptions> Member(Cluster nodes) =>
        options => options with { MemberSecretFile = nodes.DirectoryOf("member.secret") };

    private static async Task<TopicStatus> StatusAsync(GossipNode node, TopicRef topic) =>
        (await node.TopicsAsync()).Single(status => status.Id == topic.Id);

    private async Task<GossipNode> StartAsync(params GossipNode[] peers)
    {
        await (_store?.DisposeAsync() ?? ValueTask.CompletedTask);
        return await Nodes.StartAsync("node", Member(Nodes), _store = await OpenAsync(), peers);
    }

    private async Task<(GossipNode Node, GossipNode Peer)> StartBothAsync()
    {
        // Relying on a copy in memory would cause a warning.
        var peer = await Nodes.StartAsync(
            "peer",
            options => Member(Nodes)(options) with { DataDirectory = Nodes.DirectoryOf("peer") });
        var node = await StartAsync(peer);
        await Task.WhenAll(node.JoinAsync(News), peer.JoinAsync(News));
        return (node, peer);
    }
}

[Slow]
public sealed class LeaveTopicInMemoryTests : LeaveTopicSuite
{
    private readonly MemoryStore _store = new();

    protected override Task<IEntryStore> OpenAsync() => Task.FromResult<IEntryStore>(_store);
}

[Slow]
public sealed class LeaveTopicInSqliteTests : LeaveTopicSuite, IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    protected override async Task<IEntryStore> OpenAsync() =>
        await SqliteStore.OpenAsync(_directory.Path, default);
}

[Slow]
public sealed class LeaveTopicInPostgresTests(PostgresServer server)
    : LeaveTopicSuite, IClassFixture<PostgresServer>, IDisposable
{
    private readonly TestDirectory _directory = new();
    private string? _database;

    public void Dispose() => _directory.Dispose();

    protected override async Task<IEntryStore> OpenAsync() => await PostgresStore.OpenAsync(
        _database ??= await server.CreateDatabaseAsync(), _directory.Path, default);
}
