using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using Gossip.AspNetCore.Api;
using Gossip.Host.Client;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>Readers that come too late, or at the same time.</summary>
[Slow]
public sealed class ReaderTests
{
    private const string Stream = "/topics/news/stream?name=mail&reader=";

    [Fact]
    [Row("D12")]
    public async Task A_tail_says_what_retention_removed_before_it_came()
    {
        const int entries = 2048;
        await using var rig = await ApiRig.StartAsync(new(), retention: new()
        {
            TopicBytesMax = 1,
            Grace = TimeSpan.Zero,
            SweepInterval = TimeSpan.FromMilliseconds(100),
        });
        for (var i = 1; i <= entries; i++)
        {
            await rig.Node.PublishAsync(new("news"), "x"u8.ToArray(), default);
        }

        while ((await rig.Node.ReadAsync(new("news"), 0, 1, default))[0].Position < 2048)
        {
            await Task.Yield();
        }

        Assert.Equal(
            "gossip: missed 2042 entries that retention deleted before this reader got there; "
            + "the oldest remaining entry is at position 2048\n",
            await TailAsync("--from", "5"));
        Assert.Contains(
            "missed 2047 entries", await TailAsync("--name", "mail"), StringComparison.Ordinal);
        Assert.Empty(await TailAsync("--from", "2047"));

        async Task<string> TailAsync(params string[] options)
        {
            var (_, output, error) = await InProcess.RunAsync(
                ["tail", "news", "--no-follow", "--api", rig.Server.Address, .. options]);
            Assert.Equal(entries - 2047, output.Count(c => c == 'x'));
            return error;
        }
    }

    [Fact]
    [Row("G13")]
    public async Task A_second_stream_is_refused_and_free_once_the_first_is_gone()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var http = rig.Client();
        var first = await OpenAsync(http, Stream + "first");

        using var refused = await OpenAsync(http, Stream + "second");
        Assert.Equal((409, "subscription-taken"), await ApiAnswer.ReadAsync(refused));

        first.Dispose();
        using var free = await OpenAsync(http, Stream + "second");
        Assert.Equal(HttpStatusCode.OK, free.StatusCode);
    }

    [Fact]
    [Row("G13")]
    public async Task A_stream_that_is_taken_over_ends_with_who_came()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var http = rig.Client();
        using var first = await OpenAsync(http, Stream + "first");
        using var node = new NodeClient(rig.Server.Address);
        await SubscriptionCursor.PutAsync(
            node,
            SubscriptionCursor.Path("news", "mail"),
            new(null, "second", TakeOver: true),
            default);

        await using var body = await first.Content.ReadAsStreamAsync();
        var last = await SseParser.Create(body).EnumerateAsync().SingleAsync();
        Assert.Equal("error", last.EventType);
        Assert.Contains("in use by second since", last.Data, StringComparison.Ordinal);
    }

    [Fact]
    [Row("G13")]
    public void A_connection_without_a_sign_of_life_ends_within_10_seconds()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        HalfOpen.Question(socket);

        Assert.NotEqual(
            0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.InRange(
            Option(SocketOptionName.TcpKeepAliveTime)
                + (Option(SocketOptionName.TcpKeepAliveInterval)
                    * Option(SocketOptionName.TcpKeepAliveRetryCount)),
            1, 10);

        int Option(SocketOptionName name) =>
            (int)socket.GetSocketOption(SocketOptionLevel.Tcp, name)!;
    }

    private static Task<HttpResponseMessage> OpenAsync(HttpClient http, string path) =>
        http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead)
            .WaitAsync(GossipProcess.Deadline);
}
