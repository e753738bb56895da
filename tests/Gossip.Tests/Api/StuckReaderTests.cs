using System.Reflection;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.PublishSubscribe;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Library.ReaderFaultTests;

namespace Gossip.Tests.Library;

/// <summary>Every kind of reader degrades its node while it is stuck, and only then.</summary>
[Row("G13")]
[Slow]
public sealed class StuckReaderTests : IAsyncLifetime
{
    private readonly IEntryStore _store = DispatchProxy.Create<IEntryStore, UnreliableStore>();
    private readonly LoggedWarnings _log = new();
    private readonly StallClock _clock = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    private string? Fault => _node.ConsumerFault();

    public async Task InitializeAsync()
    {
        _cluster = new(new MemoryNetwork(), onDisk: false) { Logs = _log, Time = _ => _clock };
        _node = await _cluster.StartAsync("a", null, _store);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(null, "Reader '#1' of 'news' has made no progress")]
    [InlineData("billing", "Subscription 'billing' of 'news' has made no progress")]
    public async Task A_hung_loop_is_logged_once_and_clears_with_the_next_message_of_its_entry(
        string? name, string fault)
    {
        await _node.PublishManyAsync("news", ["a", "b"]);
        await using var reader =
            _node.SubscribeAsync<string>("news", new() { Name = name }).GetAsyncEnumerator();
        await reader.MoveNextAsync();

        // The node's own timer must find it.
        await UntilAsync(() =>
        {
            _clock.Skip();
            return Fault is not null;
        });

        Assert.StartsWith(fault, _clock.SkipAndCheck(_node));
        Assert.Equal($"{Fault} [reader-stuck]", Assert.Single(_log.With("no progress")));
        await reader.MoveNextAsync();
        Assert.Null(Fault);
    }

    [Fact]
    public async Task StuckAfter_gives_slow_handlers_more_time_or_turns_the_report_off()
    {
        var release = new TaskCompletionSource();
        var script = new OrderScript
        {
            OnMessage = _ => release.Task,
            Options = new() { StuckAfter = TimeSpan.FromMinutes(10) },
        };
        await script.AttachAsync(_node);
        await OrderScript.PublishAsync(_node, "+a");
        await using var reader = _node.SubscribeAsync<ReadOnlyMemory<byte>>(
            "news", new() { StuckAfter = Timeout.InfiniteTimeSpan }).GetAsyncEnumerator();
        await reader.MoveNextAsync();

        Assert.Null(_clock.SkipAndCheck(_node));
        await _clock.UntilStuckAsync(_node, "at least 600 seconds");
        release.SetResult();
        await _clock.UntilHealthyAsync(_node);
        Assert.Throws<ArgumentOutOfRangeException>(
            () => new SubscribeOptions { StuckAfter = TimeSpan.Zero });
    }

    [Fact]
    public async Task A_cursor_reader_at_an_unreadable_message_is_reported_with_its_lag()
    {
        _cluster.Messages.Add<OrderPlaced>("placed");
        await OrderScript.PublishAsync(_node, "+a -a +b");
        var first = await _node.SubscribeAsync<OrderEvent>("news").FirstAsync();
        var next = _node.SubscribeAsync<OrderEvent>(
            "news",
            new() { Start = StartAt.After(first.Cursor), OnUnreadable = UnreadableAction.Wait })
            .FirstAsync().AsTask();

        await UntilAsync(() => _log.With("waits at").Length > 0);

        Assert.Contains("waiting at an unreadable message, at position 1.1", Fault);
        Assert.Equal(2, Assert.Single(await _node.UnnamedReadersAsync(default)).Backlog!.Messages);
        _clock.SkipAndCheck(_node);
        Assert.Empty(_log.With("no progress"));
        _cluster.Messages.Add<OrderCancelled>("cancelled");
        await next;
        Assert.Null(Fault);
    }

    [Fact]
    public async Task Idle_filtered_disposed_cancelled_and_replaced_readers_are_not_stuck()
    {
        await _node.PublishManyAsync("news", ["a", "b"]);
        var first = await _node.SubscribeAsync<string>("news", new() { Name = "gone" })
            .FirstAsync();
        using var cancel = new CancellationTokenSource();
        await using var cancelled =
            _node.SubscribeAsync(Cluster.Topic, 0, cancel.Token).GetAsyncEnumerator();
        var named = await _node.SubscribeAsync(Cluster.Topic, "billing");
        await using var replaced = named.ReadAsync().GetAsyncEnumerator();
        await cancelled.MoveNextAsync();
        await replaced.MoveNextAsync();
        await _clock.UntilStuckAsync(_node, "Reader '#2'");
        await _clock.UntilStuckAsync(_node, "'billing'");

        await cancel.CancelAsync();
        named.TakeOver();

        Assert.Null(_clock.SkipAndCheck(_node));
        foreach (var start in new[] { StartAt.Now, StartAt.Beginning, StartAt.After(first.Cursor) })
        {
            var options = new SubscribeOptions { Start = start, Filter = new() { Subject = "x" } };
            _ = _node.SubscribeAsync<string>("news", options).CountAsync().AsTask();
        }

        await UntilAsync(() => _node.ReaderWatch.All.Count() == 3);
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task An_acknowledgement_is_progress_for_a_reader_that_has_read_ahead()
    {
        await _node.PublishManyAsync("news", ["a", "b", "c"]);
        await using var reader =
            _node.SubscribeAsync<string>("news", new() { Name = "billing" }).GetAsyncEnumerator();
        await reader.MoveNextAsync();
        var first = reader.Current;
        await reader.MoveNextAsync();
        await _clock.UntilStuckAsync(_node, "'billing'");

        await first.AcknowledgeAsync();

        Assert.Null(Fault);
    }

    [Fact]
    public async Task A_stream_without_demand_is_stuck_until_it_continues()
    {
        await _node.PublishManyAsync("news", Enumerable.Repeat("a", 100));
        var release = new TaskCompletionSource<int>();
        _ = GossipSource.Subscribe<string>(_node, "news").SelectAsync(1, _ => release.Task)
            .RunWith(Sink.Ignore<int>(), _node.System.Materializer());

        await _clock.UntilStuckAsync(_node, "Reader '#1'");
        release.SetResult(0);
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task Feeds_whose_actor_does_not_answer_are_stuck_and_only_ten_are_named()
    {
        await _node.PublishAsync("news", "a");
        var silent = Enumerable.Range(0, 12)
            .Select(number => _node.System.ActorOf(Props.Empty, $"silent{number}")).ToArray();
        foreach (var pair in silent.Chunk(2))
        {
            TopicFeed.Attach<string>(_node.System, _node, "news", pair[0]);
            TopicFeed.Attach(_node.System, _node, Cluster.Topic, pair[1], 0);
        }

        await _clock.UntilStuckAsync(_node, "In total, 12 problems have this code.");

        Assert.Equal(10, Fault.AsSpan().Count("Feed '/user/silent"));
        Array.ForEach(silent, _node.System.Stop);
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task A_subscriber_of_the_mediator_is_stuck_while_the_store_cannot_be_read()
    {
        var subscriber = _node.System.ActorOf(Props.Empty, "prices");
        await GossipPubSub.Get(_node.System).Mediator.Ask(new Subscribe("news", subscriber));
        ((UnreliableStore)_store).Failing = nameof(IEntryStore.ReadDeliveredAsync);
        await _node.PublishAsync("news", "a");

        await _clock.UntilStuckAsync(_node, "Mediator subscriber '/user/prices'");

        Assert.Null(Assert.Single(await _node.UnnamedReadersAsync(default)).Backlog);
        ((UnreliableStore)_store).Failing = null;
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task A_topic_actor_is_stuck_in_a_hung_handler_and_clears_with_each_message()
    {
        using var release = new SemaphoreSlim(0);
        var begun = 0;
        var script = new OrderScript
        {
            OnMessage = _ =>
            {
                Interlocked.Increment(ref begun);
                return release.WaitAsync();
            },
        };
        await script.AttachAsync(_node);
        await OrderScript.PublishAsync(_node, "+a +b +c");
        await UntilAsync(() => begun == 1);
        await _clock.UntilStuckAsync(_node, "Topic actor 'book' of 'news' has made no progress");

        release.Release();
        await UntilAsync(() => begun == 2);

        Assert.Null(Fault);
        Assert.Equal(2, Assert.Single(await _node.ActorsAsync()).Backlog!.Messages);
        release.Release(2);
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task A_parked_actor_is_reported_only_as_parked()
    {
        await new OrderScript { OnMessage = _ => throw new IOException() }.AttachAsync(_node);
        await OrderScript.PublishAsync(_node, "+a");
        await OrderScript.ParkedAsync(_node);

        Assert.Contains("is parked at position 1 and will try again.", _clock.SkipAndCheck(_node));
        Assert.Equal(NodeProblemCodes.ActorParked, Assert.Single(_node.Status().Problems).Code);
    }

    [Fact]
    public async Task An_outbox_is_stuck_through_its_restarts_until_it_is_stopped()
    {
        var outbox = _node.System.ActorOf(GossipOutbox.Props(_node, new()
        {
            Name = "orders",
            Tag = "order",
            Topic = "news",
            JournalPluginId = "akka.persistence.journal.inmem",
            ReadJournal = _ => throw new IOException("The journal is down."),
        }));
        await _clock.UntilStuckAsync(_node, "Outbox 'orders' of 'news'");

        _node.System.Stop(outbox);

        await _clock.UntilHealthyAsync(_node);
        Assert.Single(_log.With("no progress"));
    }

    [Fact]
    public void A_replay_is_progress_unless_it_keeps_ending_at_the_same_place()
    {
        using var progress = new ReaderProgress(ReaderKind.TopicActor);
        long[] ends = [5, 5, 5, 5, 6, 6];

        var isProgress = Array.ConvertAll(ends, end =>
        {
            var before = progress.Now.Steps;
            progress.StartAt(default);
            progress.AdvanceTo(end);
            return progress.Now.Steps > before;
        });

        Assert.Equal([true, true, false, false, true, true], isProgress);
    }

    private Task UntilAsync(Func<bool> condition) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => $"the fault is '{Fault}'");
}
