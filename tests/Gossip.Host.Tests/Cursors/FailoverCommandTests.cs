using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Host.Client;
using Gossip.Host.Commands;
using Gossip.Host.Output;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Cursors;

/// <summary>Commands with several addresses, and the starts of <c>gossip tail</c>.</summary>
[Row("G22")]
[Slow]
public sealed class FailoverCommandTests(TwoNodes nodes) : IClassFixture<TwoNodes>
{
    [Theory]
    [InlineData("a3 b1", "-n", "2")]
    [InlineData("a1 a2 a3 b1", "--since", "1h")]
    [InlineData("", "--since", "2999-01-01 09:30")]
    [InlineData("a2 a3 b1", "--from", "1.0")]
    public async Task A_tail_starts_where_it_is_told(string expected, params string[] start) =>
        Assert.Equal(expected, string.Join(' ', await TailAsync(nodes.ApiOfA, start)));

    [Fact]
    public async Task The_cursor_that_a_tail_prints_resumes_on_another_node()
    {
        var line = (await TailAsync(nodes.ApiOfA, "--json", "--count", "2"))[1];

        var cursor = (string)JsonNode.Parse(line)!["cursor"]!;

        Assert.Equal(["b1", "a3"], await TailAsync(nodes.ApiOfB, "--from", cursor));
    }

    [Theory]
    [InlineData("--since", "10")]
    [InlineData("-n", "1", "--from", "now")]
    [InlineData("-n", "1", "--name", "s")]
    [InlineData("-n", "1", "--from", "now", "--group", "g")]
    [InlineData("--from", "1", "--api", "127.0.0.1:1")]
    [InlineData("--name", "s", "--api", "127.0.0.1:1")]
    public async Task A_start_that_cannot_be_honored_is_a_usage_error(params string[] start)
    {
        var (code, output, _) = await InProcess.RunAsync(
            ["tail", "news", "--no-follow", "--api", nodes.ApiOfA, .. start]);

        Assert.Equal((2, ""), (code, output));
    }

    [Fact]
    public async Task A_tail_outlives_a_starting_node_and_fails_over_without_loss_or_duplicate()
    {
        await using var first = await TwoNodes.ListenAsync(nodes.A);
        await using var second = await TwoNodes.ListenAsync(null);
        await nodes.A.PublishAsync("moves", "before");
        await nodes.B.PublishAsync("moves", "elsewhere");
        using var output = new Lines();
        using var notes = new Lines();

        // The nodes do not exchange this topic, because their relay does not replicate it.
        var tail = GossipCommand.RunAsync(
            ["tail", "moves", "--count", "2", "--api", first.Address, "--api", second.Address],
            new(isJson => new(output, notes, isJson)));
        await output.WaitForAsync("before");
        await first.BeginStopAsync();
        await first.StopAsync(default);
        await notes.WaitForAsync("the node is ");
        second.Serve(nodes.B, nodes.B.Options, TimeProvider.System);

        Assert.Equal(0, await tail.WaitAsync(GossipProcess.Deadline));
        Assert.Equal(["before", "elsewhere"], output.All);
        await notes.WaitForAsync($"using {second.Address}");
    }

    [Fact]
    public async Task A_publish_passes_over_nodes_that_are_down_or_starting()
    {
        using var down = new Socket(SocketType.Stream, ProtocolType.Tcp);
        down.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var starting = await TwoNodes.ListenAsync(null);
        var api = $"127.0.0.1:{((IPEndPoint)down.LocalEndPoint!).Port},{starting.Address},"
            + nodes.ApiOfB;

        var (code, _, error) = await InProcess.RunAsync(
            "publish", "passed", "--message", "once", "--api", api);

        Assert.True(code == 0, error);
        Assert.Equal(1, await nodes.B.CountAsync(new("passed"), 0));
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")]
    public async Task A_request_that_was_sent_is_repeated_at_the_next_node_only_if_that_is_safe(
        string answer)
    {
        using var broken = new TcpListener(IPAddress.Loopback, 0);
        broken.Start();
        _ = AnswerAsync();
        Uri[] addresses = [new($"http://{broken.LocalEndpoint}"), new(nodes.ApiOfA)];
        using var reader = new NodeClient(new(nodes.ApiOfA), new(addresses));
        using var writer = new NodeClient(new(nodes.ApiOfA), new(addresses));

        Assert.NotEmpty(await reader.GetAsync("/version", default));
        var failure = await Assert.ThrowsAnyAsync<CommandException>(
            () => writer.PublishAsync("news", "twice"u8.ToArray(), null, default));

        Assert.True(StreamRetry.IsTemporary(failure));
        Assert.Equal(2, await nodes.A.CountAsync(Cluster.Topic, 0));

        using var joiner = new NodeClient(new(nodes.ApiOfA), new(addresses));
        var terminal = new Terminal(TextWriter.Null, TextWriter.Null, false);
        await joiner.JoinIfMayAsync("retries", terminal, default);
        using var retrier = new NodeClient(new(nodes.ApiOfA), new(addresses));
        var terms = PublishQueryString.None with { MessageId = $"id-{answer.Length}" };
        Assert.Single(
            (await retrier.PublishAsync("retries", "once"u8.ToArray(), null, terms, default))
            .Receipts);

        async Task AnswerAsync()
        {
            while (true)
            {
                using var caller = await broken.AcceptSocketAsync();
                await caller.ReceiveAsync(new byte[4096]);
                await caller.SendAsync(System.Text.Encoding.ASCII.GetBytes(answer));
            }
        }
    }

    [Fact]
    public async Task A_worker_leaves_a_node_that_does_not_answer_and_joins_the_topic_at_the_next()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        using var notes = new Lines();
        var time = new ManualTimers();
        var failover = new ApiFailover(
            [new(nodes.ApiOfA), new($"http://{frozen.LocalEndpoint}"), new(nodes.ApiOfB)]);
        await using var client = new GroupClient(
            () => new(new(nodes.ApiOfA), failover) { Time = time },
            "jobs", "g", new(notes, notes, false), TimeProvider.System);
        await client.OpenAsync(default);
        notes.All.Clear();
        failover.Leave(failover.Roots[0]);

        var fetch = client.FetchAsync(1, TimeSpan.FromSeconds(20), default);
        using var unanswered = await frozen.AcceptSocketAsync();
        time.FireLast();

        await notes.WaitForAsync("joined topic 'jobs'");
        await nodes.B.PublishAsync("jobs", "job");
        Assert.Equal("job", Assert.Single(await fetch.WaitAsync(GossipProcess.Deadline)).Data);
    }

    [Fact]
    public async Task A_worker_waits_for_a_node_that_is_starting()
    {
        await using var starting = await TwoNodes.ListenAsync(null);
        using var notes = new Lines();
        await using var client = new GroupClient(
            () => new(starting.Address), "news", "g", new(notes, notes, false),
            TimeProvider.System);

        var open = client.OpenAsync(default);
        await Task.WhenAny(open, notes.WaitForAsync("the node is starting"));
        starting.Serve(nodes.A, nodes.A.Options, TimeProvider.System);

        await open.WaitAsync(GossipProcess.Deadline);
        Assert.Single(notes.All);
    }

    [Fact]
    public async Task A_stream_that_falls_silent_counts_as_broken()
    {
        await using var silent = new SilenceLimitedStream(
            new System.IO.Pipelines.Pipe().Reader.AsStream(), TimeSpan.FromMilliseconds(1),
            TimeProvider.System);

        await Assert.ThrowsAsync<IOException>(
            () => silent.ReadAsync(new byte[1]).AsTask().WaitAsync(GossipProcess.Deadline));
    }

    private static async Task<string[]> TailAsync(string api, params string[] more)
    {
        var (code, output, error) =
            await InProcess.RunAsync(["tail", "news", "--no-follow", "--api", api, .. more]);
        Assert.True(code == 0, error);
        return output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Its timers never fire by themselves.</summary>
    private sealed class ManualTimers : TimeProvider
    {
        private Action? _last;

        public void FireLast() => _last!();

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _last = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }

    /// <summary>Collects the lines of a command that is still running.</summary>
    private sealed class Lines : StringWriter
    {
        public ConcurrentQueue<string?> All { get; } = new();

        public override void Write(string? value) => All.Enqueue(value?.TrimEnd());

        public Task WaitForAsync(string text) => Cluster.UntilAsync(
            () => Task.FromResult(All.Any(line => line!.Contains(text, StringComparison.Ordinal))),
            () => $"no '{text}' in: {string.Join('\n', All)}");
    }
}
