using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Readers of a store that fails for a while, or that has deleted entries.</summary>
[Row("G13")]
[Slow]
public sealed class ReaderFaultTests : IAsyncLifetime
{
    private readonly IEntryStore _store = DispatchProxy.Create<IEntryStore, UnreliableStore>();
    private readonly LoggedWarnings _log = new();
    private readonly ConcurrentQueue<string> _received = new();
    private readonly TaskCompletionSource _retrying = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    private UnreliableStore Store => (UnreliableStore)_store;

    private bool IsWaiting =>
        _node.Status().Problems.Any(problem => problem.Code == NodeProblemCodes.StoreUnavailable);

    public async Task InitializeAsync()
    {
        _cluster = new(new MemoryNetwork(), onDisk: false) { Logs = _log };
        _node = await _cluster.StartAsync("a", null, _store);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_feed_that_starts_now_skips_nothing_if_its_first_read_fails()
    {
        await _node.PublishAsync("news", "old");
        Store.Failing = nameof(IEntryStore.ReadDeliveredAsync);
        Attach(new() { Start = StartAt.Now });
        var last = 0;
        await Cluster.UntilAsync(
            async () => _retrying.Task.IsCompleted
                || await _node.PublishAsync("news", $"{++last}") is null,
            () => "the feed has not failed");

        Store.Failing = null;

        await UntilAsync(() => _received.Contains($"{last}"));
        Assert.DoesNotContain("old", _received);
    }

    [Fact]
    public async Task A_feed_that_starts_now_skips_nothing_if_its_reader_cannot_be_opened()
    {
        await _node.PublishAsync("news", "old");
        Store.Failing = nameof(IEntryStore.HistoryAsync);
        Attach(new() { Start = StartAt.Now });
        await UntilAsync(() => _retrying.Task.IsCompleted);
        await _node.PublishAsync("news", "new");

        Store.Failing = null;

        await UntilAsync(() => !_received.IsEmpty);
        Assert.Equal(["new"], _received);
    }

    [Fact]
    public async Task A_feed_that_tries_again_still_passes_over_what_its_cursor_covers()
    {
        await _node.PublishAsync("news", "a");
        var (log, seq) = (await _node.ReadAsync(Cluster.Topic, 0, 1))[0].Entry.Dot;
        var elsewhere =
            MessageFrontier.Of(MessageRange.Of(LogKey.Of(log), new SeqRange(seq + 2, seq + 2)));
        var cursor = CursorFormat.TryEncode(
            TopicId.OfPublic(Cluster.Topic), new(elsewhere, MessageFrontier.Empty));
        Attach(new() { Start = StartAt.After(cursor) });
        await UntilAsync(() => _received.Contains("a"));
        Store.Failing = nameof(IEntryStore.ReadDeliveredAsync);
        await _node.PublishAsync("news", "b");
        await _node.PublishAsync("news", "covered");
        await _node.PublishAsync("news", "c");
        await UntilAsync(() => _retrying.Task.IsCompleted);

        Store.Failing = null;

        await UntilAsync(() => _received.Contains("c"));
        Assert.Equal(["a", "b", "c"], _received);
    }

    [Fact]
    public async Task A_feed_repeats_a_failed_acknowledgement_but_not_its_message()
    {
        await _node.PublishManyAsync("news", ["a", "b"]);
        await _node.SubscribeAsync(Cluster.Topic, "shipping");
        Store.Failing = nameof(IEntryStore.WriteReaderAsync);
        Attach(new() { Name = "shipping" });
        await UntilAsync(() => _retrying.Task.IsCompleted);

        Store.Failing = null;

        await UntilAsync(() => _received.Contains("b"));
        Assert.Equal(["a", "b"], _received);
    }

    [Theory, Row("G55")]
    [InlineData(nameof(IEntryStore.HistoryAsync), null)]
    [InlineData(nameof(IEntryStore.ReadDeliveredAsync), null)]
    [InlineData(nameof(IEntryStore.HistoryAsync), "billing")]
    [InlineData(nameof(IEntryStore.FindReaderAsync), "billing")]
    [InlineData(nameof(IEntryStore.WriteReaderAsync), "billing")]
    public async Task A_subscription_that_starts_now_waits_and_skips_nothing(
        string failing, string? name)
    {
        await _node.PublishAsync("news", "old");
        (Store.Fault, Store.Failing) = (StoreFault.Io, failing);

        var first = _node.SubscribeAsync<string>("news", new() { Name = name, Start = StartAt.Now })
            .FirstAsync().AsTask();
        await _node.PublishAsync("news", "new");
        await UntilAsync(() => IsWaiting || first.IsCompleted);
        Store.Failing = null;

        await UntilAsync(() => first.IsCompleted);
        Assert.Equal("new", (await first).Value);
        Assert.False(IsWaiting);
        Assert.Single(_log.With("outage has begun"));
    }

    [Fact, Row("G55")]
    public async Task A_watcher_of_latest_values_waits()
    {
        var values = await _node.OpenLatestAsync<string>("prices");
        await values.PutAsync("tea", "old");
        await using var changes = values.WatchAsync().GetAsyncEnumerator();
        await changes.MoveNextAsync();
        await values.PutAsync("tea", "new");
        await values.GetAsync("tea");
        (Store.Fault, Store.Failing) = (StoreFault.Io, nameof(IEntryStore.ReadDeliveredAsync));
        await _node.PublishAsync("prices", "text");

        var next = changes.MoveNextAsync().AsTask();
        await UntilAsync(() => IsWaiting || next.IsCompleted);
        Store.Failing = null;

        Assert.True(await next);
        Assert.Equal("new", changes.Current.Current!.Value);
    }

    [Fact, Row("G55")]
    public async Task A_topic_whose_first_load_meets_an_outage_works_afterwards()
    {
        (Store.Fault, Store.IsOfServer) = (StoreFault.Io, true);
        Store.Failing = nameof(IEntryStore.LoadAsync);

        var publish = _node.PublishAsync("other", "text");
        await UntilAsync(() => _log.With("outage has begun").Length > 0);
        Store.Failing = null;

        await publish;
        Assert.Equal("text", (await _node.SubscribeAsync<string>("other").FirstAsync()).Value);
    }

    [Fact, Row("G55")]
    public async Task A_damaged_store_ends_a_subscription()
    {
        await _node.PublishAsync("news", "a");
        Store.Failing = nameof(IEntryStore.ReadDeliveredAsync);

        var error = await Assert.ThrowsAsync<GossipException>(
            async () => await _node.SubscribeAsync<string>("news").FirstAsync());

        Assert.Equal("store-corrupt", error.Code);
    }

    [Theory, Row("G55")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiting_acknowledgement_ends_with_its_reader_or_its_node(bool stopsNode)
    {
        using var stop = new CancellationTokenSource();
        await _node.PublishAsync("news", "a");
        var message = await _node
            .SubscribeAsync<string>("news", new() { Name = "billing" }, stop.Token).FirstAsync();
        (Store.Fault, Store.Failing) = (StoreFault.Full, nameof(IEntryStore.WriteReaderAsync));
        var acknowledging = message.AcknowledgeAsync();
        await UntilAsync(() => IsWaiting);

        await (stopsNode ? _cluster.StopAsync(_node) : stop.CancelAsync());

        await UntilAsync(() => acknowledging.IsCompleted);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acknowledging);
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("billing", 1)]
    public async Task Deleted_first_entries_are_a_warning_only_for_a_durable_subscription(
        string? name, int warnings)
    {
        await _node.PublishAsync("news", "oldest");
        Store.Missed = new(7, 1);

        var message = await _node.SubscribeAsync<string>("news", new() { Name = name })
            .FirstAsync();

        Assert.Equal(7, message.MissedEntries);
        Assert.Equal(warnings, _log.With("missed 7 entries").Length);
    }

    private Task UntilAsync(Func<bool> condition) => Cluster.UntilAsync(
        () => Task.FromResult(condition()), () => $"received {string.Join(' ', _received)}");

    private void Attach(SubscribeOptions options)
    {
        var reader = _node.System.ActorOf(Props.Create(() => new Reader(_received, _retrying)));
        _node.System.EventStream.Subscribe(reader, typeof(Warning));
        TopicFeed.Attach<string>(_node.System, _node, "news", reader, options);
    }

    /// <summary>A store in memory in which one method fails, or which reports a gap.</summary>
    public class UnreliableStore : DispatchProxy
    {
        private readonly MemoryStore _store = new();

        public string? Failing { get; set; }

        /// <summary>Only a feed tries again after this fault.</summary>
        public StoreFault Fault { get; set; } = StoreFault.Corrupt;

        public bool IsOfServer { get; set; }

        public MissedEntries? Missed { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var result = targetMethod!.Name == Failing
                ? throw new StoreException(Fault, "It has failed.") { IsTransient = IsOfServer }
                : targetMethod.Invoke(_store, args);
            return result is Task<ImmutableArray<DeliveredEntry>> page ? MarkAsync(page) : result;
        }

        private async Task<ImmutableArray<DeliveredEntry>> MarkAsync(
            Task<ImmutableArray<DeliveredEntry>> page) =>
            [.. (await page).Select(entry => entry with { Missed = Missed })];
    }

    private sealed class Reader : ReceiveActor
    {
        public Reader(ConcurrentQueue<string> received, TaskCompletionSource retrying)
        {
            Receive<Message<string>>(message =>
            {
                received.Enqueue(message.Value);
                Sender.Tell(TopicFeed.Ack.Instance);
            });
            Receive<Warning>(warning =>
            {
                if ($"{warning.Message}".Contains("feed will try", StringComparison.Ordinal))
                {
                    retrying.TrySetResult();
                }
            });
        }
    }
}
