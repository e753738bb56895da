using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;
using Gossip.Tests.Seats;
using Gossip.Tests.Storage;
using static Gossip.Tests.Erasing.Customers;

namespace Gossip.Tests.Erasing;

/// <summary>The index of partition keys, and erasures in a shared database.</summary>
[Row("G57")]
[Slow]
public sealed class KeyIndexTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const int Entries = 150;
    private const int Others = 300;

    private static readonly TopicRef News = TopicRef.Public(Cluster.Topic);

    [Fact]
    public async Task A_search_reads_the_entries_of_its_key_and_less_than_a_page_of_others()
    {
        await using var cluster = new Cluster();
        var data = Directory.CreateDirectory(cluster.DirectoryOf("shop")).FullName;
        await using var store = new CountingStore(await SqliteStore.OpenAsync(data, default));
        var node = await cluster.StartAsync("shop", null, store);
        await FillAsync(node);
        await IndexAsync(node);
        await PublishAsync(node, "ann-late", "bob-late");

        store.Counts.Value = [];
        var found = await node.Finder.Keys.FindAsync(News, "ann", default);

        Assert.Equal(
            [(1, Others), (51, Others), (101, Others), (Entries + 1, 0)],
            found.Select(each => ((int)each.Dot.Seq, Assert.Single(each.Indexes))));
        Assert.InRange(store.Counts.Value.Sum(), 4, Entries / 4);

        store.Counts.Value = [];
        var story = await node.Finder.FindAsync("ann", _ => true, 3, default);

        Assert.Equal([51, 101, Entries + 1], story.Messages.Select(each => each.Header.Seq));
        Assert.Equal((1, null), (story.Omitted, story.Warning));
        Assert.InRange(store.Counts.Value.Sum(), 4, Entries / 4);

        node.Finder.Keys.VisitMax = 1;
        story = await node.Finder.FindAsync("ann", _ => true, 3, default);

        Assert.Equal([101, Entries + 1], story.Messages.Select(each => each.Header.Seq));
        Assert.Contains("not counted", story.Warning, StringComparison.Ordinal);
        Assert.Equal(4, (await node.Finder.Keys.FindAsync(News, "ann", default)).Count);
        await cluster.StopAsync(node);
    }

    [StoreFact]
    public async Task Instances_share_the_index_and_any_of_them_erases_for_the_others()
    {
        await using var shop = await Instances.CreateAsync(server);
        var (one, other) = (await StartAsync(shop), await StartAsync(shop));
        await FillAsync(one);
        await Cluster.ConvergeAsync((Entries * Others) + 3, one, other);
        await Task.WhenAll(IndexAsync(one), IndexAsync(other));
        var progress = (long)(await shop.QueryAsync(
            "SELECT position FROM gossip_seats.partition_key_progress"))!;
        Assert.Equal((progress * Others) + 3, await CountRowsAsync(shop));
        var story = await other.Finder.FindAsync("ann", _ => true, 10, default);
        Assert.Equal([1, 51, 101], story.Messages.Select(each => each.Header.Seq));
        await PublishAsync(one, "ann-secret", "eve-secret", "bob-late");

        var erased = await Task.WhenAll(
            other.EraseAsync(Topic, "ann"), one.EraseAsync(Topic, "eve"));

        Assert.Equal([4, 1], erased.Select(each => each.Messages));
        var rest = await ReadAsync(await StartAsync(shop));
        Assert.Equal(((Entries * Others) + 1, "bob-late"), (rest.Count, rest[^1].Value));
        var dump = await shop.DumpAsync();
        Assert.Contains(Convert.ToHexStringLower("bob-late"u8), dump, StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToHexStringLower("secret"u8), dump, StringComparison.Ordinal);
    }

    [StoreFact]
    public async Task The_rows_of_deleted_entries_are_removed()
    {
        await using var shop = await Instances.CreateAsync(server);
        var node = await StartAsync(shop);
        await FillAsync(node);
        await IndexAsync(node);
        Assert.InRange(await CountRowsAsync(shop), 100 * Others, long.MaxValue);

        await node.PurgeTopicAsync(Topic, force: true);

        await Cluster.UntilAsync(
            async () =>
            {
                await node.Finder.Keys.Job.Run(default);
                return await CountRowsAsync(shop) <= Others;
            },
            () => "The rows stay.");
    }

    [StoreFact]
    public async Task A_database_of_one_node_is_indexed_and_gets_a_new_version_with_the_erasure()
    {
        await using var cluster = new Cluster();
        var database = await server.CreateDatabaseAsync();
        var node = await cluster.StartAsync("shop", o => o with { Database = database });
        await FillAsync(node);
        await IndexAsync(node);
        Assert.Equal("13", await ReadVersionAsync());

        Assert.Equal(3, (await node.EraseAsync(Topic, "ann")).Messages);

        await cluster.StopAsync(node);
        node = await cluster.StartAsync("shop", o => o with { Database = database });
        Assert.Equal(Entries * Others, (await ReadAsync(node)).Count);
        Assert.Equal("14", await ReadVersionAsync());

        Task<object?> ReadVersionAsync() => PostgresServer.QueryAsync(
            database, "SELECT value FROM gossip.meta WHERE key = 'schema'");
    }

    [Fact]
    public async Task An_index_of_another_history_is_not_trusted()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("shop", null);
        await FillAsync(node);
        await IndexAsync(node);
        await cluster.StopAsync(node);
        using (var session = SqliteSession.OpenWriter(
            Path.Combine(cluster.DirectoryOf("shop"), SqliteStore.FileName)))
        {
            session.Execute(
                "DELETE FROM partition_keys; UPDATE partition_key_progress SET history = x'00'");
        }

        node = await cluster.StartAsync("shop", null);

        Assert.Equal(3, (await node.Finder.Keys.FindAsync(News, "ann", default)).Count);
        await IndexAsync(node);
        Assert.Equal(3, (await node.Finder.Keys.FindAsync(News, "ann", default)).Count);
    }

    private static Task<GossipNode> StartAsync(Instances shop) =>
        shop.StartAsync(options => options with { Topics = [News] });

    private static async Task<long> CountRowsAsync(Instances shop) =>
        (long)(await shop.QueryAsync("SELECT count(*) FROM gossip_seats.partition_keys"))!;

    /// <summary>Writes several pages of entries, and more keys than one run of the index has.
    /// </summary>
    private static async Task FillAsync(GossipNode node)
    {
        for (var entry = 0; entry < Entries; entry++)
        {
            await PublishAsync(
                node,
                Enumerable.Range(0, Others).Select(i => $"c{entry}x{i}-{new string('.', 100)}")
                    .Concat(entry % 50 == 0 ? ["ann-secret"] : []));
        }
    }

    private static Task IndexAsync(GossipNode node) => Cluster.UntilAsync(
        async () =>
        {
            await node.Finder.Keys.Job.Run(default);
            return (await node.Finder.Keys.IndexOf(News.Id)!.FindAsync(News.Id, 0, default))
                .Through > Entries - 25;
        },
        () => "The index is behind.");

    /// <summary>Counts the entries that the calls of one asynchronous flow read.</summary>
    private sealed class CountingStore(IEntryStore inner) : DelegatingStore(inner)
    {
        public AsyncLocal<List<int>> Counts { get; } = new();

        public override async Task<ImmutableArray<DeliveredEntry>> ReadDeliveredAsync(
            TopicId topic, long after, int entriesMax, int bytesMax, CancellationToken stop)
        {
            var page = await base.ReadDeliveredAsync(topic, after, entriesMax, bytesMax, stop);
            Counts.Value?.Add(page.Length);
            return page;
        }
    }
}
