using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Runtime;

/// <summary>The feed of a node in memory, with a topic actor that reports to the test.</summary>
[Row("G9")]
public sealed class TopicActorFeedTests()
    : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 60s"), IAsyncLifetime
{
    private static readonly TopicName News = new("news");

    private GossipNode _node = null!;
    private IActorRef _actor = null!;

    public async Task InitializeAsync()
    {
        _node = await GossipNode.StartAsync(
            new() { Topics = [News], Cluster = false, Listen = null, AllowInMemory = true },
            NullLoggerFactory.Instance, TimeProvider.System, default);
        await PublishAsync();
        await PublishAsync();
        _actor = await _node.AttachAsync(News, "probe", () => new Reporter(TestActor), default);
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Stored_entries_come_before_other_messages_and_a_new_entry_wakes_the_feed()
    {
        _actor.Tell("question");

        ExpectEntry(1).SetResult();
        ExpectEntry(2).SetResult();
        ExpectMsg("question");
        await PublishAsync();
        ExpectEntry(3).SetResult();
    }

    [Fact]
    [Slow]
    public async Task An_actor_that_is_busy_does_not_delay_publishes_and_misses_nothing()
    {
        var first = ExpectEntry(1);

        await PublishAsync();

        Assert.Equal(0, Assert.Single(_node.Actors()).Position);
        first.SetResult();
        ExpectEntry(2).SetResult();
        ExpectEntry(3).SetResult();
    }

    [Fact]
    public async Task When_the_feed_ends_a_new_one_delivers_the_unfinished_entry_again()
    {
        var first = ExpectEntry(1);
        var feed = await _node.System.ActorSelection(_actor.Path / "feed")
            .ResolveOne(TimeSpan.FromMinutes(1));

        await feed.GracefulStop(TimeSpan.FromMinutes(1), Kill.Instance);
        first.SetResult();

        ExpectEntry(1).SetResult();
        ExpectEntry(2).SetResult();
    }

    private TaskCompletionSource ExpectEntry(long position)
    {
        var handling = ExpectMsg<Handling>();
        Assert.Equal(position, handling.Position);
        return handling.Done;
    }

    private Task<Receipt> PublishAsync() => _node.PublishAsync(News, new byte[] { 1 }, default);

    private sealed record Handling(long Position, TaskCompletionSource Done);

    /// <summary>Handles each entry for as long as the test wants.</summary>
    private sealed class Reporter : TopicActor
    {
        private readonly IActorRef _test;

        public Reporter(IActorRef test)
        {
            _test = test;
            Receive<string>(text => test.Tell(text));
        }

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _test.Tell(new Handling(entry.Position, done));
            return done.Task.WaitAsync(stop);
        }
    }
}
