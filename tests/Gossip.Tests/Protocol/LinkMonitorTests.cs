using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>When a session blames its link for a missing answer, and what it requests.</summary>
[Row("G19")]
public sealed class LinkMonitorTests
{
    private static readonly Link Link = new(1);
    private static readonly Entry Entry = ReplicaRig.Write(new(1), 1, null, new('x', 1000));

    private readonly LinkMonitor _monitor;
    private readonly Outbox _outbox = new();
    private readonly List<GossipMessage> _sent = [];
    private ClockReading _now = new(TimeSpan.FromSeconds(1), 1);

    public LinkMonitorTests() => _monitor = new(Link, new(), (message, _) => _sent.Add(message));

    private GossipMessage.PullRequest[] Requests => [.. _sent.OfType<GossipMessage.PullRequest>()];

    [Theory]
    [InlineData(600, true)]
    [InlineData(300, false)]
    public void A_frame_counts_as_progress_only_above_the_floor(int bytesPerSecond, bool counts)
    {
        Request(1, 100);
        var isAlive = false;

        var delays = Run(() => isAlive |= _monitor.TakePart(bytesPerSecond, _now, _outbox));

        Assert.Equal((counts, counts), (isAlive, delays > 0));
        Assert.Equal(counts, _sent.OfType<GossipMessage.Pong>().Any());
    }

    [Theory]
    [InlineData(true, 30)]
    [InlineData(false, 0)]
    public void Only_a_slow_transfer_may_pause_and_for_thirty_seconds(bool isSlow, int seconds)
    {
        _monitor.TakePart(RateFloor.StepBytes, _now, _outbox);
        var began = _now.Elapsed + TimeSpan.FromSeconds(isSlow ? 1 : 0.1);
        _monitor.TakePart(RateFloor.StepBytes, _now with { Elapsed = began }, _outbox);

        Assert.Equal(seconds, Enumerable.Range(0, 100)
            .Count(second => _monitor.MayPause(began + TimeSpan.FromSeconds(second))));
    }

    /// <summary>A ping that returns promptly shows that the answer was lost or withheld.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Other_messages_delay_a_pull_only_if_they_also_delay_a_ping(bool isPingDelayed)
    {
        Request(1, 100);

        var delays = Run(() =>
        {
            var pong = isPingDelayed ? null : new GossipMessage.Pong(LinkProgress.ProbeToken);
            _monitor.TakeFrame(100_000, pong, _now, _outbox);
        });

        Assert.Equal(isPingDelayed, delays > 0);
    }

    [Fact]
    public void Requests_wait_for_the_window_and_a_small_one_goes_first()
    {
        Enumerable.Range(1, 10).ToList().ForEach(number => Request(number, 4096));
        Request(11, 1);
        Assert.Equal([1L, 2], Requests.Select(request => request.Request));

        Answer(Requests[0], TimeSpan.FromSeconds(1));

        Assert.Equal(11, Requests[2].Request);
    }

    [Fact]
    public void Lost_answers_do_not_keep_the_window_closed()
    {
        Enumerable.Range(1, 10).ToList().ForEach(number => Request(number, 4096));

        Run(() => _monitor.TakeFrame(
            10, new GossipMessage.Pong(LinkProgress.ProbeToken), _now, _outbox));

        Assert.Equal(10, Requests.Length);
    }

    [Fact]
    public void Pages_grow_on_a_fast_link_and_shrink_when_it_slows_down()
    {
        var number = 0;
        Pull(8, 100_000_000);
        Assert.Equal(512 * 1024, _monitor.PageBytes);
        Pull(12, 4000);
        Assert.Equal(PullWindow.PageBytesMin, _monitor.PageBytes);

        void Pull(int pages, double bytesPerSecond)
        {
            for (var page = 0; page < pages; page++)
            {
                Request(++number, 4096);
                Answer(Requests[^1], TimeSpan.FromSeconds(Requests[^1].BytesMax / bytesPerSecond));
            }
        }
    }

    [Fact]
    public void Pages_grow_on_a_fast_link_although_the_disk_of_the_peer_is_slow()
    {
        var (requested, answered, pings) = (0, 0, 0);
        _monitor.AddRoundTrip(TimeSpan.FromMilliseconds(1));
        for (var tick = 1; tick <= 300; tick++)
        {
            while (requested - answered < PullWindow.Pages)
            {
                Request(++requested, 4096);
            }

            _now = _now with { Elapsed = _now.Elapsed + TimeSpan.FromMilliseconds(100) };
            _monitor.Check(_now, _outbox);
            for (; pings < _sent.OfType<GossipMessage.Ping>().Count(); pings++)
            {
                _monitor.TakeFrame(
                    10, new GossipMessage.Pong(LinkProgress.ProbeToken), _now, _outbox);
            }

            // The peer reads one page at a time, in 700 ms whatever its size.
            if (tick % 7 == 0)
            {
                Answer(Requests[answered++], TimeSpan.Zero);
            }
        }

        Assert.Equal(512 * 1024, _monitor.PageBytes);
    }

    [Fact]
    public void Heads_carry_the_receipts_of_a_link_that_is_not_slow()
    {
        Run(() =>
        {
            _monitor.Send(new GossipMessage.Heads(Entry.Header.Topic, []), _now, _outbox);
            _monitor.TakeFrame(100_000, null, _now, _outbox);
        });

        Assert.Empty(_sent.OfType<GossipMessage.Pong>());
        var receipts = _sent.OfType<GossipMessage.Heads>().Where(heads => heads.IsReceipt);
        Assert.InRange(receipts.Count(), 9, 10);
        _monitor.TakeFrame(10, receipts.First(), _now, _outbox);
        Assert.Contains(_outbox.Drain(), effect => effect is Effect.ExtendSendDeadlines);
    }

    /// <summary>Runs for 20 seconds, and returns the delays reported in the second half.</summary>
    private int Run(Action eachSecond)
    {
        var delays = 0;
        for (var second = 0; second < 20; second++)
        {
            eachSecond();
            _now = _now with { Elapsed = _now.Elapsed + TimeSpan.FromSeconds(1) };
            _monitor.Check(_now, _outbox);
            var told = _outbox.Drain().Count(effect => effect is Effect.Tell(Signal.PullDelayed));
            delays += second < 10 ? 0 : told;
        }

        return delays;
    }

    private void Request(long number, long entries)
    {
        var want = WantedEntries.EntriesOf(Entry.Header.Log, IntervalSet.UpTo(entries));
        _monitor.Send(
            new GossipMessage.PullRequest(Entry.Header.Topic, number, [want]), _now, _outbox);
    }

    private void Answer(GossipMessage.PullRequest request, TimeSpan after)
    {
        _now = _now with { Elapsed = _now.Elapsed + after };
        var entries = Enumerable.Repeat(Entry, request.BytesMax / Entry.Size);
        var answer = new GossipMessage.PullResponse(
            request.Topic, request.Request, [.. entries], [], []);
        _monitor.TakeFrame(request.BytesMax, answer, _now, _outbox);
    }
}
