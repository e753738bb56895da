using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>
/// What users of Akka.NET and Proto.Actor reported about messages and data that were lost, done
/// again here. The numbers are those of the reports at github.com/akkadotnet/akka.net. Two more
/// stand beside the tests of the cluster (2497, 1359) and of partitions (6414, 3440).
/// </summary>
[Row("G17")]
[Slow]
public sealed class ReportedLossTests
{
    private static readonly CancellationToken Stop = CancellationToken.None;

    /// <summary>7627 and 5352: published before the subscription was known, or to nobody.</summary>
    [Fact]
    public async Task What_was_published_before_anybody_subscribed_arrives()
    {
        await using var cluster = InMemory();
        var publisher = await cluster.StartAsync("a", null);
        await Cluster.PublishAsync(publisher, "early");
        var subscriber = await cluster.StartAsync("b", null, publisher);
        await using var texts = Read(subscriber).GetAsyncEnumerator(Stop);
        Assert.Equal("early", await NextAsync(texts));
    }

    /// <summary>
    /// 3448, 3710 and 4873: sent to a node that was down; gone when all nodes had been. 3230 and
    /// 3239: back on another port.
    /// </summary>
    [Fact]
    public async Task What_was_published_while_a_node_was_down_arrives_after_all_have_restarted()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await Cluster.PublishAsync(b, "before");
        await Cluster.ConvergeAsync(1, a, b);
        await cluster.StopAsync(b);
        await Cluster.PublishAsync(a, "meanwhile");
        await cluster.StopAsync(a);

        b = await cluster.StartAsync("b", null);
        a = await cluster.StartAsync("a", null, b);
        await Cluster.ConvergeAsync(2, a, b);
        Assert.Equal(["before", "meanwhile"], await Cluster.ReadAllAsync(b));
    }

    /// <summary>
    /// 7250, 3417 and 4903: what was larger than a frame (128,000 bytes) was dropped, and the
    /// sender was not told. Here it arrives, and what is larger than allowed is refused.
    /// </summary>
    [Fact]
    public async Task A_message_larger_than_a_frame_of_Akka_arrives_or_is_refused()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        var large = new string('x', new GossipLimitOptions().PayloadBytesMax);
        await Cluster.PublishAsync(a, large);
        await Cluster.ConvergeAsync(1, a, b);
        Assert.Equal([large], await Cluster.ReadAllAsync(b));

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => Cluster.PublishAsync(a, large + "x"));
        Assert.Equal("payload-too-large", refusal.Code);
    }

    /// <summary>
    /// 2371: 50,804 messages queued for a slow receiver until memory was full. 4956: 5 MB of
    /// durable data took all of it. Here a subscriber reads from the store, at its own pace.
    /// </summary>
    [Fact]
    public async Task A_slow_subscriber_gets_all_of_a_flood_in_order()
    {
        const int Messages = 50_804;
        await using var cluster = InMemory();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await using var texts = Read(b).GetAsyncEnumerator(Stop);
        await Cluster.PublishAsync(a, "0");
        Assert.Equal("0", await NextAsync(texts));
        foreach (var page in Enumerable.Range(1, Messages - 1).Chunk(1000))
        {
            await a.PublishAsync(
                Cluster.Topic,
                [.. page.Select(i => new Payload(Encoding.UTF8.GetBytes($"{i}".PadRight(100))))],
                Stop);
        }

        for (var i = 1; i < Messages; i++)
        {
            Assert.Equal($"{i}", (await NextAsync(texts)).TrimEnd());
        }
    }

    /// <summary>7938: an HTTP probe of the port stopped the application.</summary>
    [Fact]
    public async Task A_node_goes_on_after_an_HTTP_probe()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        using (var probe = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await probe.ConnectAsync(IPEndPoint.Parse(a.Address!));
            await probe.SendAsync("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
            Assert.True(await IsClosedAsync(probe).WaitAsync(TimeSpan.FromSeconds(30)));
        }

        var b = await cluster.StartAsync("b", null, a);
        await Cluster.PublishAsync(a, "unharmed");
        await Cluster.ConvergeAsync(1, a, b);
    }

    /// <summary>2112 of Proto.Actor: a publisher that restarted had no subscribers any more.
    /// </summary>
    [Fact]
    public async Task Subscribers_hear_a_publisher_that_has_restarted()
    {
        await using var cluster = InMemory();
        var subscriber = await cluster.StartAsync("b", null);
        var publisher = await cluster.StartAsync("a", null, subscriber);
        await using var texts = Read(subscriber).GetAsyncEnumerator(Stop);
        await Cluster.PublishAsync(publisher, "before");
        Assert.Equal("before", await NextAsync(texts));

        await cluster.StopAsync(publisher);
        publisher = await cluster.StartAsync("a", null, subscriber);
        await Cluster.PublishAsync(publisher, "after");
        Assert.Equal("after", await NextAsync(texts));
    }

    /// <summary>
    /// Proto.Cluster 1.8: a subscription was lost when another node left, and publishing said Ok.
    /// </summary>
    [Fact]
    public async Task Subscribers_go_on_when_another_node_leaves()
    {
        await using var cluster = InMemory();
        var publisher = await cluster.StartAsync("a", null);
        var subscriber = await cluster.StartAsync("b", null, publisher);
        var third = await cluster.StartAsync("c", null, publisher, subscriber);
        await using var texts = Read(subscriber).GetAsyncEnumerator(Stop);
        await Cluster.PublishAsync(third, "before");
        Assert.Equal("before", await NextAsync(texts));

        await cluster.StopAsync(third);
        await Cluster.PublishAsync(publisher, "after");
        Assert.Equal("after", await NextAsync(texts));
    }

    private static Cluster InMemory() => new(new MemoryNetwork());

    private static async IAsyncEnumerable<string> Read(GossipNode node)
    {
        await foreach (var entry in node.SubscribeAsync(Cluster.Topic, after: 0, Stop))
        {
            foreach (var payload in entry.Payloads)
            {
                yield return Encoding.UTF8.GetString(payload.Data.Span);
            }
        }
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<string> texts)
    {
        Assert.True(await texts.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        return texts.Current;
    }

    private static async Task<bool> IsClosedAsync(Socket socket)
    {
        try
        {
            while (await socket.ReceiveAsync(new byte[256]) > 0)
            {
            }
        }
        catch (SocketException)
        {
            // Reset: closed as well.
        }

        return true;
    }
}
