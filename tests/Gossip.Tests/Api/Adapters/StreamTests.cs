using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Supervision;
using Gossip.Actors;
using Gossip.Actors.Api.Adapters;
using Gossip.Actors.Api.Adapters.Streams;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Adapters;

[Row("G21")]
[Slow]
public sealed class StreamTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly Cluster _cluster = new();
    private GossipNode _node = null!;
    private ActorMaterializer _streams = null!;

    public async Task InitializeAsync()
    {
        _node = await _cluster.StartAsync("a", null);
        _streams = _node.System.Materializer();
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_sink_publishes_in_order_and_many_messages_at_a_time()
    {
        var texts = Texts(5000);

        await Source.From(texts).RunWith(GossipSink.Publish<string>(_node, "news"), _streams)
            .WaitAsync(Deadline);

        Assert.Equal(texts, await Cluster.ReadAllAsync(_node));
        Assert.InRange((await Cluster.StatusAsync(_node)).Statistics.Entries, 5, 2500);
    }

    [Fact]
    public async Task A_flow_emits_the_receipt_of_each_message()
    {
        var receipts = await Source.From(Texts(100))
            .Via(GossipFlow.Publish<string>(_node, "news"))
            .RunWith(Sink.Seq<PublishReceipt>(), _streams).WaitAsync(Deadline);

        var read = await GossipSource.Subscribe<string>(_node, "news").Take(100)
            .RunWith(Sink.Seq<Message<string>>(), _streams).WaitAsync(Deadline);
        Assert.Equal(Texts(100), read.Select(message => message.Value));
        Assert.Equal(read.Select(message => message.Id), receipts.Select(receipt => receipt.Id));
    }

    [Fact]
    public async Task A_flow_takes_no_more_than_two_batches_while_a_publish_is_pending()
    {
        var publisher = new HeldPublisher();
        var taken = 0;
        var done = Source.From(Texts(100_000))
            .Select(text => (text, Interlocked.Increment(ref taken)).text)
            .RunWith(GossipSink.Publish<string>(publisher, "news"), _streams);

        await Cluster.UntilAsync(
            () => Task.FromResult(Volatile.Read(ref taken) > BatchPublisher.MessagesMax),
            () => $"{taken} taken");
        publisher.Result.SetException(new GossipException("store-full", "The disk is full."));

        var error = await Assert.ThrowsAsync<GossipException>(() => done.WaitAsync(Deadline));
        Assert.Equal("store-full", error.Code);
        Assert.InRange(taken, 0, 2 * BatchPublisher.MessagesMax + 1);
    }

    [Fact]
    public async Task An_invalid_message_fails_even_a_resuming_stream_after_the_earlier_ones()
    {
        object[] messages = [.. Texts(50), new Version(1, 0), .. Texts(50)];

        var done = Source.From(messages)
            .ToMaterialized(GossipSink.Publish<object>(_node, "news"), Keep.Right)
            .WithAttributes(ActorAttributes.CreateSupervisionStrategy(Deciders.ResumingDecider))
            .Run(_streams);

        var error = await Assert.ThrowsAsync<GossipException>(() => done.WaitAsync(Deadline));
        Assert.Equal("message-type-unknown", error.Code);
        Assert.Equal(Texts(50), await Cluster.ReadAllAsync(_node));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_strategy_on_the_flow_itself_acknowledges_nothing_unpublished(bool resumes)
    {
        await _node.PublishManyAsync("orders", Texts(100));
        var strategy = ActorAttributes.CreateSupervisionStrategy(
            resumes ? Deciders.ResumingDecider : Deciders.RestartingDecider);
        var flow = GossipFlow.PublishEach<Message<string>>(
            _node, "news", order => order.Value == "50" ? new Version(1, 0) : order.Value);

        var done = GossipSource.Committable<string>(_node, "orders", "billing").Take(100)
            .Via(resumes ? flow.WithAttributes(strategy) : flow.AddAttributes(strategy))
            .RunWith(GossipSink.Acknowledge<string>(), _streams);

        var error = await Assert.ThrowsAsync<GossipException>(() => done.WaitAsync(Deadline));
        Assert.Equal("message-type-unknown", error.Code);
        Assert.Equal(Texts(50), await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task A_strategy_on_a_sink_or_a_source_itself_hides_no_failure()
    {
        var resume = ActorAttributes.CreateSupervisionStrategy(Deciders.ResumingDecider);
        var message = new Message<string>("late")
        {
            OnAcknowledge = (_, _) => throw new GossipException("store-full", "The disk is full."),
        };

        await Assert.ThrowsAsync<GossipException>(() => Source.Single(message)
            .RunWith(GossipSink.Acknowledge<string>().WithAttributes(resume), _streams)
            .WaitAsync(Deadline));
        await Assert.ThrowsAsync<GossipException>(() => Source.Single(new Version(1, 0))
            .RunWith(GossipSink.Publish<Version>(_node, "news").WithAttributes(resume), _streams)
            .WaitAsync(Deadline));
        await Assert.ThrowsAsync<ArgumentException>(() => GossipSource
            .Subscribe<string>(_node, "no spaces").WithAttributes(resume)
            .RunWith(Sink.Ignore<Message<string>>(), _streams).WaitAsync(Deadline));
    }

    [Fact]
    public Task A_publish_that_fails_at_once_fails_the_stream_with_its_own_exception() =>
        Assert.ThrowsAsync<GossipException>(() => Source.Single(new Version(1, 0))
            .RunWith(GossipSink.Publish<Version>(_node, "news"), _streams).WaitAsync(Deadline));

    [Fact]
    public async Task An_acknowledgement_that_is_not_stored_fails_even_a_resuming_stream()
    {
        var message = new Message<string>("late")
        {
            OnAcknowledge = (_, _) => throw new GossipException("store-full", "The disk is full."),
        };

        var done = Source.Single(message)
            .ToMaterialized(GossipSink.Acknowledge<string>(), Keep.Right)
            .WithAttributes(ActorAttributes.CreateSupervisionStrategy(Deciders.ResumingDecider))
            .Run(_streams);

        await Assert.ThrowsAsync<GossipException>(() => done.WaitAsync(Deadline));
    }

    [Fact]
    public void A_stream_refuses_an_idempotency_key() => Assert.Throws<ArgumentException>(
        () => GossipSink.Publish<string>(_node, "news", new() { Key = new("once") }));

    [Fact]
    [Quick]
    public async Task A_committable_source_resumes_after_a_restart_in_the_middle_of_an_entry()
    {
        await _node.PublishManyAsync("news", Texts(10));
        await CopyAsync(4);

        await _cluster.StopAsync(_node);
        await InitializeAsync();
        await CopyAsync(6);

        await _node.PublishAsync("copies", "end");
        var copies = await GossipSource.Subscribe<string>(_node, "copies").Take(11)
            .Select(message => message.Value)
            .RunWith(Sink.Seq<string>(), _streams).WaitAsync(Deadline);
        Assert.Equal([.. Texts(10), "end"], copies);

        Task CopyAsync(int count) => GossipSource.Committable<string>(_node, "news", "copier")
            .Take(count)
            .Via(GossipFlow.PublishEach<Message<string>>(_node, "copies", m => m.Value))
            .RunWith(GossipSink.Acknowledge<string>(), _streams).WaitAsync(Deadline);
    }

    [Fact]
    public async Task An_enumerator_is_disposed_of_although_a_read_was_pending()
    {
        var (arrival, isDisposed) = (new TaskCompletionSource(), false);
        var items = new AlwaysDisposed<int>(Read()).GetAsyncEnumerator();

        var read = items.MoveNextAsync();
        var disposal = items.DisposeAsync();
        arrival.SetResult();
        await disposal;

        Assert.True(await read);
        Assert.True(isDisposed);

        async IAsyncEnumerable<int> Read()
        {
            try
            {
                await arrival.Task;
                yield return 1;
            }
            finally
            {
                isDisposed = true;
            }
        }
    }

    private static string[] Texts(int count) => [.. Enumerable.Range(0, count).Select(i => $"{i}")];

    private sealed class HeldPublisher : IGossipPublisher
    {
        public TaskCompletionSource<IReadOnlyList<PublishReceipt>> Result { get; } = new();

        public Task<PublishReceipt> PublishAsync<T>(
            string topic, T message, PublishOptions? options, CancellationToken cancellationToken)
            where T : notnull => throw new NotSupportedException();

        public Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
            string topic, IEnumerable<T> messages, PublishOptions? options,
            CancellationToken cancellationToken)
            where T : notnull => Result.Task;
    }
}
