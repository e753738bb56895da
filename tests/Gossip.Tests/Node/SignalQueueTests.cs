using Akka.Event;
using Gossip.Actors.Node.Frame.Effects;
using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>A mailbox is bounded, and everything that must arrive arrives.</summary>
public sealed class SignalQueueTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    [Fact]
    public void What_came_over_the_network_is_dropped_when_it_is_full_and_somebody_hears_it()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(AllDeadLetters));
        var queue = new SignalQueue(2, Sys.EventStream);
        var frame = new Signal.Frame(new(1), new byte[1]);
        Tell(queue, frame, frame, frame);
        Assert.Same(frame, ExpectMsg<AllDeadLetters>(TimeSpan.FromMinutes(1)).Message);
        Assert.Equal([frame, frame], Read(queue));
    }

    [Fact]
    public void A_call_is_taken_although_it_is_full_since_calls_are_bounded_elsewhere()
    {
        var queue = new SignalQueue(1, Sys.EventStream);
        var call = new Signal.Publish(Topic, new(1), []);
        Tell(queue, Head(1, 1), call, call);
        Assert.Equal([Head(1, 1), call, call], Read(queue));
    }

    [Fact]
    public void A_page_is_taken_although_it_is_full_since_the_peer_would_be_said_to_lie()
    {
        var queue = new SignalQueue(1, Sys.EventStream);
        var page = new Signal.Send(new(1), new GossipMessage.PullResponse(Topic, 1, [], [], []));
        Tell(queue, Head(1, 1), page, page);
        Assert.Equal([Head(1, 1), page, page], Read(queue));
    }

    [Fact]
    public void Of_facts_that_overflow_the_newest_of_each_key_is_kept_and_counted()
    {
        var queue = new SignalQueue(1, Sys.EventStream);
        Tell(queue, Head(1, 1));
        for (var head = 2; head <= 10; head++)
        {
            Tell(queue, Head(1, head), Head(2, head));
        }

        Assert.Equal(16, queue.Replaced);
        Assert.Equal([Head(1, 1), Head(1, 10), Head(2, 10)], Read(queue));
    }

    [Fact]
    public void What_overflowed_comes_before_what_came_later()
    {
        var queue = new SignalQueue(2, Sys.EventStream);
        Tell(queue, Head(1, 1), Head(2, 1), Head(3, 1));
        Assert.True(queue.TryDequeue(out _));
        Tell(queue, Head(4, 1));
        Assert.Equal([Head(2, 1), Head(3, 1), Head(4, 1)], Read(queue));
    }

    [Fact]
    public void What_a_peer_shows_cannot_fill_memory()
    {
        var queue = new SignalQueue(4, Sys.EventStream);
        for (var i = 0; i < 10_000; i++)
        {
            Tell(queue, new Signal.DigestsReceived(new(1), Topic, null, [Head(1, 1).Digest]));
        }

        Assert.Equal(5, queue.Count);
    }

    [Fact]
    public async Task Nothing_that_must_arrive_is_lost_while_four_write()
    {
        const int Each = 5_000;
        var queue = new SignalQueue(64, Sys.EventStream);
        var writing = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Factory.StartNew(
            () =>
            {
                for (var i = 1; i <= Each; i++)
                {
                    Tell(queue, new Signal.RoundDue(writer * Each + i), Head(writer + 1, i));
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        var read = new List<object>();
        while (!writing.IsCompleted)
        {
            read.AddRange(Read(queue));
        }

        await writing;
        read.AddRange(Read(queue));
        var rounds = read.OfType<Signal.RoundDue>().Select(r => r.Round).ToArray();
        Assert.Equal(4 * Each, rounds.Length);
        Assert.Equal(4 * Each, rounds.Distinct().Count());
        foreach (var heads in read.OfType<Signal.Advanced>().GroupBy(a => a.Digest.Log))
        {
            Assert.Equal(Each, heads.Last().Digest.Holdings.Head);
        }
    }

    private void Tell(SignalQueue queue, params Signal[] signals)
    {
        foreach (var signal in signals)
        {
            queue.Enqueue(TestActor, new(signal, TestActor));
        }
    }

    private static List<object> Read(SignalQueue queue)
    {
        var read = new List<object>();
        while (queue.TryDequeue(out var envelope))
        {
            read.Add(envelope.Message);
        }

        return read;
    }

    private static Signal.Advanced Head(int author, long head) => new(
        Topic, new(Some.Log(author), new(1, head, IntervalSet.Empty), 1, null, 1));
}
