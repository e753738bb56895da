using Akka;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Adapters;

/// <summary>An outbox whose read journal neither fails nor answers degrades its node.</summary>
[Row("G13")]
[Slow]
public sealed class HangingJournalTests : IAsyncLifetime
{
    private const string Outbox = "Outbox 'orders' of 'news'";

    private readonly StallClock _clock = new();
    private readonly HeldJournal _journal = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _cluster = new(new MemoryNetwork(), onDisk: false) { Time = _ => _clock };
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_silent_journal_is_reported_until_it_says_that_it_has_no_events()
    {
        StartOutbox();
        await _clock.UntilStuckAsync(_node, Outbox);

        _journal.Current.SetResult([]);

        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task A_live_query_that_withholds_an_event_is_reported_until_it_delivers()
    {
        _journal.Current.SetResult([1]);
        StartOutbox();
        await _clock.UntilStuckAsync(_node, Outbox);

        _journal.Live.SetResult([1]);

        await Cluster.ConvergeAsync(1, _node);
        await _clock.UntilHealthyAsync(_node);
    }

    [Fact]
    public async Task A_search_for_late_events_that_hangs_is_reported()
    {
        _journal.Live.SetResult([1, 3]);
        StartOutbox();
        await _journal.Searched.Task.WaitAsync(TimeSpan.FromMinutes(2));

        await _clock.UntilStuckAsync(_node, Outbox);

        _journal.Current.SetResult([1, 3]);
        await _clock.UntilHealthyAsync(_node);
    }

    private void StartOutbox() => _node.System.ActorOf(GossipOutbox.Props(_node, new()
    {
        Name = "orders",
        Tag = "order",
        Topic = "news",
        JournalPluginId = "akka.persistence.journal.inmem",
        ReadJournal = _ => _journal,
        LateCommitWindow = TimeSpan.FromSeconds(2),
        Time = _clock,
    }));

    /// <summary>Each kind of query hangs until the test gives it the offsets of events.</summary>
    private sealed class HeldJournal : IEventsByTagQuery, ICurrentEventsByTagQuery
    {
        public TaskCompletionSource<long[]> Live { get; } = new();

        public TaskCompletionSource<long[]> Current { get; } = new();

        public TaskCompletionSource Searched { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) =>
            EventsAfter(offset, Live.Task).Concat(Source.Never<EventEnvelope>());

        public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset)
        {
            Searched.TrySetResult();
            return EventsAfter(offset, Current.Task);
        }

        private static Source<EventEnvelope, NotUsed> EventsAfter(
            Offset offset, Task<long[]> numbers) => Source.FromTask(numbers)
            .SelectMany(all => all.Where(n => n > ((offset as Sequence)?.Value ?? 0)))
            .Select(n => new EventEnvelope(Offset.Sequence(n), "a", n, "placed", 1, ["order"]));
    }
}
