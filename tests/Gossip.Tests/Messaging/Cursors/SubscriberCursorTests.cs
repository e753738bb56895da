using System.Collections.Concurrent;
using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Cursors;

/// <summary>Cursors and starts as applications use them, with whole nodes.</summary>
[Row("G22")]
[Slow]
public sealed class SubscriberCursorTests
{
    private const string News = "news";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    [Quick]
    public async Task A_reader_continues_on_a_node_that_has_another_order()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var (a, b) = (await cluster.StartAsync("a", null), await cluster.StartAsync("b", null));
        await a.PublishManyAsync(News, ["a1", "a2", "a3"]);
        await b.PublishManyAsync(News, ["b1", "b2"]);
        var cursor = (await ReadAsync(a, 2, StartAt.After((string?)null)))[1].Cursor;

        // The second node gets what the cursor covers only after the reader has moved there.
        await using var moved = b
            .SubscribeAsync<string>(News, new() { Start = StartAt.After(cursor) })
            .GetAsyncEnumerator();
        Assert.Equal(["b1", "b2"], [await NextAsync(), await NextAsync()]);
        var c = await cluster.StartAsync("c", null, a, b);
        Assert.Equal("a3", await NextAsync());
        await Cluster.ConvergeAsync(5, a, b, c);

        using var streams = a.System.Materializer();
        var rest = await GossipSource
            .Subscribe<string>(a, News, new() { Start = StartAt.After(cursor) })
            .Take(3).RunWith(Sink.Seq<Message<string>>(), streams).WaitAsync(Deadline);
        Assert.Equal(["a3", "b1", "b2"], rest.Select(message => message.Value));
        Assert.Equal(moved.Current.Cursor, rest[2].Cursor);

        // Readers that start in other ways have the same cursors.
        Assert.Equal(rest[1].Cursor, (await ReadAsync(a, 1, StartAt.Last(2)))[0].Cursor);
        await (await ReadAsync(a, 4, StartAt.Beginning, "durable"))[3].AcknowledgeAsync();
        Assert.Equal(rest[2].Cursor, (await ReadAsync(a, 1, StartAt.Now, "durable"))[0].Cursor);
        Assert.Equal("a3", (await ReadAsync(a, 1, StartAt.After(cursor), "new"))[0].Value);
        Assert.Equal("a1", (await ReadAsync(a, 1, StartAt.Last(99)))[0].Value);
        Assert.Equal("a1", (await ReadAsync(a, 1, StartAt.Time(rest[0].Time)))[0].Value);

        async Task<string> NextAsync()
        {
            Assert.True(await moved.MoveNextAsync().AsTask().WaitAsync(Deadline));
            return moved.Current.Value;
        }
    }

    [Fact]
    public async Task A_node_warns_once_of_the_entries_in_a_cursor_that_no_member_holds()
    {
        const string Warning = "no connected member holds";
        using var logs = new LoggedWarnings();
        await using var cluster = new Cluster(new MemoryNetwork())
        {
            Logs = logs,
            Tune = (_, options) => options with
            {
                Push = false,
                Times = options.Times with
                {
                    RoundInterval = TimeSpan.FromHours(1),
                    CatchUpTimeout = TimeSpan.FromMilliseconds(100),
                },
            },
        };
        var node = await cluster.StartAsync("node", null);
        var member = await cluster.StartAsync("member", null, node);
        await Cluster.CompareAsync(node, peers: 1);
        var lost = await WriteAsync(await cluster.StartAsync("stranger", null), entries: 3);

        // The node is merely behind the first cursor.
        await node.ResolveStartAsync(News, await WriteAsync(member, entries: 2));
        await node.ResolveStartAsync(News, lost);
        await UntilWarnedAsync(times: 1);

        // A reader keeps the lost entries in all its later cursors.
        var other = await WriteAsync(await cluster.StartAsync("other", null), entries: 4);
        await node.ResolveStartAsync(News, lost);
        await node.ResolveStartAsync(News, other);
        await UntilWarnedAsync(times: 2);

        Assert.Collection(
            logs.With(Warning),
            line => Assert.Matches("'news'.* 3 entries", line),
            line => Assert.Matches("'news'.* 4 entries", line));

        static async Task<StartAt> WriteAsync(GossipNode author, int entries)
        {
            for (var i = 0; i < entries; i++)
            {
                await author.PublishAsync(News, "a");
            }

            var read = await ReadAsync(author, entries, StartAt.Beginning);
            return StartAt.After(read[^1].Cursor);
        }

        Task UntilWarnedAsync(int times) => Cluster.UntilAsync(
            () => Task.FromResult(logs.With(Warning).Length >= times), () => "No warning came.");
    }

    [Fact]
    public async Task Readers_and_groups_continue_on_an_empty_node_after_hundreds_of_logs()
    {
        const int logs = 220;
        await using var cluster = new Cluster(new MemoryNetwork());
        var a = await cluster.StartAsync("a", null);
        var reading = ReadAsync(a, logs, StartAt.Beginning, "durable");
        for (var i = 0; i < logs; i++)
        {
            await a.PublishAsync(News, $"{i}");
            await a.EndLogAsync(Cluster.Topic);
        }

        var start = StartAt.After((await reading)[^3].Cursor);
        var b = await cluster.StartAsync("b", null, a);

        Assert.Equal(["218", "219"], (await ReadAsync(b, 2, start)).Select(m => m.Value));
        await b.Groups.ResetAsync(News, "reset", start);
        foreach (var group in new[] { "reset", "new" })
        {
            var handled = new ConcurrentBag<string>();
            await using var worker = await b.Groups.JoinAsync<string>(
                News,
                group,
                (message, _) =>
                {
                    handled.Add(message.Value);
                    return Task.CompletedTask;
                },
                new() { Start = group == "new" ? start : StartAt.Beginning });
            await b.Groups.WaitUntilIdleAsync(News, group).WaitAsync(Deadline);
            Assert.Equal(["218", "219"], handled.Order());
        }
    }

    private static Task<List<Message<string>>> ReadAsync(
        GossipNode node, int count, StartAt start, string? name = null) =>
        node.SubscribeAsync<string>(News, new() { Start = start, Name = name })
            .Take(count).ToListAsync().AsTask().WaitAsync(Deadline);
}
