using System.Buffers.Text;
using Gossip.Actors;
using Gossip.Actors.Node.Peers;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Accidents;

/// <summary>All nodes are rolled back, and only the cursor of a reader knows what was lost.
/// </summary>
[Row("G34")]
[Slow]
public sealed class CursorRollbackTests : IAsyncLifetime
{
    private const string Topic = "news";
    private const byte KindWithoutAnchors = 1;

    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(5)]
    [InlineData(10)]
    [InlineData(15)]
    public async Task A_reader_gets_all_that_was_published_after_the_rollback(int count)
    {
        var (a, b, cursor) = await RollBackAsync();

        var published = await PublishAsync(a, "new", count);

        foreach (var node in new[] { a, b })
        {
            await Cluster.ConvergeAsync(1 + count, a, node);
            var read = await ReadStoredAsync(node, cursor);
            Assert.Equal(published, read.Select(m => m.Value).Where(text => text != "before"));
            Assert.Empty(await ReadStoredAsync(a, read[^1].Cursor));
        }
    }

    [Fact]
    public async Task A_reader_that_resumes_before_the_new_messages_gets_them_as_they_arrive()
    {
        var (a, b, cursor) = await RollBackAsync();
        var start = await b.ResolveStartAsync(Topic, StartAt.After(cursor));
        await b.PublishAsync(Topic, "started");
        await using var reader = b.SubscribeAsync<string>(
            Topic, new() { Start = StartAt.After(await start.GetCursorAsync()) })
            .GetAsyncEnumerator();
        Assert.True(await reader.MoveNextAsync());
        Assert.Equal("started", reader.Current.Value);

        var published = await PublishAsync(a, "new", 3);
        await b.PublishAsync(Topic, "end");

        var read = new List<Message<string>>();
        while (await reader.MoveNextAsync() && reader.Current.Value != "end")
        {
            read.Add(reader.Current);
        }

        read.RemoveAll(message => message.Value == "before");
        Assert.Equal(published, read.Select(message => message.Value));
        Assert.DoesNotContain(read, start.Covers);
    }

    [Fact]
    public async Task A_peer_that_has_never_seen_a_log_does_not_confirm_it()
    {
        var store = new RecordingStore();
        var a = await _cluster.StartAsync("a", null, store);
        var before = await Cluster.PublishAsync(a, "before");
        var image = await store.CopyAsync();
        await _cluster.StopAsync(a);

        a = await _cluster.StartAsync("a", null, image, await _cluster.StartAsync("b", null));
        await Cluster.CompareAsync(a, peers: 1);
        var after = await Cluster.PublishAsync(a, "after");

        Assert.NotEqual(before[0].Dot.Log, after[0].Dot.Log);
    }

    [Fact]
    public async Task Cursors_have_anchors_even_if_the_history_remembers_a_member_without_them()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync("b", null, a);
        await PublishAsync(a, "before", 1);
        await _cluster.StopAsync(b);
        await _cluster.StopAsync(a);
        a = await _cluster.StartAsync("a", null);
        Assert.NotEqual(KindWithoutAnchors, await KindOfCursorAsync(a));
        await _cluster.StopAsync(a);

        // Earlier releases stored this for a member that could not read anchors.
        var path = Path.Combine(_cluster.DirectoryOf("a"), PeerHistoryUpkeep.FileName);
        var history = await File.ReadAllTextAsync(path);
        await File.WriteAllTextAsync(
            path, history.Replace(" member anchors", " member known", StringComparison.Ordinal));
        a = await _cluster.StartAsync("a", null);

        Assert.Contains(" member anchors", history, StringComparison.Ordinal);
        Assert.NotEqual(KindWithoutAnchors, await KindOfCursorAsync(a));
    }

    private static async Task<byte> KindOfCursorAsync(GossipNode node) =>
        Base64Url.DecodeFromChars((await ReadStoredAsync(node, ""))[^1].Cursor)[0];

    private static async Task<List<Message<string>>> ReadStoredAsync(
        GossipNode node, string cursor) => await node
        .SubscribeAsync<string>(Topic, new() { Start = StartAt.After(cursor), StopAtEnd = true })
        .ToListAsync();

    private static async Task<string[]> PublishAsync(GossipNode node, string name, int count)
    {
        string[] texts = [.. Enumerable.Range(1, count).Select(number => $"{name} {number}")];
        foreach (var text in texts)
        {
            await node.PublishAsync(Topic, text, new() { Acks = Acks.Peers(1) });
        }

        return texts;
    }

    /// <summary>Returns the restored nodes, and a cursor after ten messages that they lack.
    /// </summary>
    private async Task<(GossipNode A, GossipNode B, string Cursor)> RollBackAsync()
    {
        var (storeOfA, storeOfB) = (new RecordingStore(), new RecordingStore());
        var a = await _cluster.StartAsync("a", null, storeOfA);
        var b = await _cluster.StartAsync("b", null, storeOfB, a);
        await a.PublishAsync(Topic, "before", new() { Acks = Acks.Peers(1) });
        var (imageOfA, imageOfB) = (await storeOfA.CopyAsync(), await storeOfB.CopyAsync());
        await PublishAsync(a, "lost", 10);
        await Cluster.ConvergeAsync(11, a, b);
        var cursor = (await ReadStoredAsync(a, ""))[^1].Cursor;
        await _cluster.StopAsync(a);
        await _cluster.StopAsync(b);

        b = await _cluster.StartAsync("b", null, imageOfB);
        a = await _cluster.StartAsync("a", null, imageOfA, b);
        await Cluster.CompareAsync(a, peers: 1);
        return (a, b, cursor);
    }
}
