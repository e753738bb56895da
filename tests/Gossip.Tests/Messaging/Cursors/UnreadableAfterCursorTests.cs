using System.Text.RegularExpressions;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Cursors;

/// <summary>A reader that saves its own progress does not pass what it cannot read.</summary>
[Row("G54")]
public sealed class UnreadableAfterCursorTests : IAsyncLifetime
{
    private readonly LoggedWarnings _log = new();
    private readonly Cluster _cluster;
    private GossipNode _node = null!;

    public UnreadableAfterCursorTests() => _cluster = new(onDisk: false) { Logs = _log };

    public async Task InitializeAsync()
    {
        _cluster.Messages.Add<Order>("order");
        _node = await _cluster.StartAsync("ann", null);
        var headers = new Dictionary<string, string>
        {
            [MessageTypes.ContentType] = "application/json; type=refund",
        };
        await _node.PublishAsync("news", new Order(1));
        await _node.PublishAsync(
            "news", "{}"u8.ToArray(), new PublishOptions { Headers = headers });
        await _node.PublishAsync("news", new Order(2));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("null")]
    [InlineData("empty")]
    [InlineData("cursor")]
    [InlineData("position")]
    public async Task It_waits_until_the_type_is_known(string saved)
    {
        var first = await _node.SubscribeAsync<Order>("news").FirstAsync();
        var reading = ReadAsync(saved switch
        {
            "null" => StartAt.After((string?)null),
            "empty" => StartAt.After(""),
            "cursor" => StartAt.After(first.Cursor),
            _ => StartAt.After(first.Position),
        });

        await UntilWaitingAsync(reading);
        _cluster.Messages.Add<Refund>("refund");

        Assert.Equal([new Refund(), new Order(2)], (await reading).TakeLast(2));
    }

    [Fact]
    public async Task Both_ways_to_skip_work_without_a_name()
    {
        var start = StartAt.After((string?)null);
        var problem = await UntilWaitingAsync(ReadAsync(start));
        await Cluster.UntilAsync(
            () => Task.FromResult(_log.With("waits at").Length > 0), () => "no error");
        var cursor =
            Regex.Match(_log.With("waits at")[0], @"after the cursor (\S+)").Groups[1].Value;

        Assert.Contains("OnUnreadable to Skip", problem.Remedy);
        Assert.Equal([new Order(2)], await ReadAsync(StartAt.After(cursor)));
        Assert.Equal([new Order(1), new Order(2)], await ReadAsync(start, UnreadableAction.Skip));
        Assert.Equal([new Order(1), new Order(2)], await ReadAsync(StartAt.Beginning));
    }

    [Fact]
    public async Task A_stream_waits()
    {
        var options = new SubscribeOptions { Start = StartAt.After(""), StopAtEnd = true };
        var reading = GossipSource.Subscribe<object>(_node, "news", options)
            .RunWith(Sink.Seq<Message<object>>(), _node.System.Materializer());

        await UntilWaitingAsync(reading);
        _cluster.Messages.Add<Refund>("refund");

        Assert.Equal(3, (await reading).Count);
    }

    [Fact]
    public async Task A_feed_waits()
    {
        var received = Channel.CreateUnbounded<object>();
        var reader = _node.System.ActorOf(Props.Create(() => new Collector(received.Writer)));
        TopicFeed.Attach<object>(
            _node.System, _node, "news", reader, new() { Start = StartAt.After("") });
        var reading = received.Reader.ReadAllAsync()
            .TakeWhile(value => value is not Order(2)).ToArrayAsync().AsTask();

        await UntilWaitingAsync(reading);
        _cluster.Messages.Add<Refund>("refund");

        Assert.Equal([new Order(1), new Refund()], await reading);
    }

    private Task<object[]> ReadAsync(StartAt start, UnreadableAction? action = null) => _node
        .SubscribeAsync<object>(
            "news", new() { Start = start, OnUnreadable = action, StopAtEnd = true })
        .Select(message => message.Value).ToArrayAsync().AsTask();

    private async Task<NodeProblem> UntilWaitingAsync(Task reading)
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(reading.IsCompleted || Find() is not null), () => "no problem");
        Assert.False(reading.IsCompleted);
        return Find()!;

        NodeProblem? Find() => _node.Problems.Read()
            .FirstOrDefault(problem => problem.Code == NodeProblemCodes.MessageUnreadable);
    }

    public sealed record Order(int Id);

    public sealed record Refund;

    private sealed class Collector : ReceiveActor
    {
        public Collector(ChannelWriter<object> received) => Receive<Message<object>>(message =>
        {
            received.TryWrite(message.Value);
            Sender.Tell(TopicFeed.Ack.Instance);
        });
    }
}
