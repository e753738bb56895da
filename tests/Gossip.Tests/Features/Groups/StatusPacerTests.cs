using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Simulation;
using Xunit.Abstractions;

namespace Gossip.Tests.Groups;

/// <summary>Statuses on a link of 256 kbit/s, in virtual time.</summary>
[Row("G23")]
public sealed class StatusPacerTests
{
    private const double BytesPerSecond = 32_000;

    private readonly VirtualTime _time = new();
    private readonly List<(GossipMessage.GroupReport Report, TimeSpan At)> _arrived = [];
    private readonly LinkMonitor _monitor;
    private readonly ITestOutputHelper _output;
    private TimeSpan _busyUntil;

    public StatusPacerTests(ITestOutputHelper output)
    {
        _output = output;
        _monitor = new(new(1), new(), (message, _) => Transmit(message));
    }

    [Theory]
    [InlineData(1, 57_000)]
    [InlineData(2, 14_000)]
    [InlineData(20, 500)]
    public void Entries_and_every_group_get_through(int groups, int statusBytes)
    {
        var longest = 0.0;
        for (var step = 0; step < 600; step++)
        {
            for (var group = 0; group < groups; group++)
            {
                Send($"g{group}", statusBytes);
            }

            longest = Math.Max(longest, Occupy(bytes: 1000).TotalSeconds);
            Run(0.1);
        }

        _output.WriteLine($"An entry waited for {longest:F2} seconds at most.");
        Assert.InRange(longest, 0, 2);
        Assert.Equal(groups, _arrived.DistinctBy(each => each.Report.Label).Count());
        Assert.All(_arrived.GroupBy(each => each.Report.Label, each => each.At), times =>
            Assert.InRange(
                times.Zip(times.Skip(1).Append(_time.Now), (a, b) => (b - a).TotalSeconds).Max(),
                0, 5));
    }

    [Fact]
    public void Only_the_newest_status_waits_and_the_complete_one_that_it_builds_on()
    {
        Send("g", 60_000);
        Send("g", 100, isPartial: true);
        Send("g", 60_001);
        Send("g", 60_002);
        Send("g", 101, isPartial: true);
        Send("g", 102, isPartial: true);
        Run(20);

        Assert.Equal([60_000, 60_002, 102], _arrived.Select(each => each.Report.Status.Length));
    }

    [Fact]
    public void The_answer_of_a_relay_does_not_overtake_the_statuses_that_it_relays()
    {
        Send("other", 60_000);
        Send("g", 100);
        Send("g", 200, isRelayed: true);
        Send("g", 101);
        Send("g", 102);
        Send("g", 201, isRelayed: true);
        Run(20);

        Assert.Equal([60_000, 100, 201, 102], _arrived.Select(each => each.Report.Status.Length));
    }

    [Fact]
    public void Own_and_relayed_statuses_take_turns()
    {
        for (var step = 0; step < 600; step++)
        {
            Send("g", 20_000, isRelayed: true);
            Send("g", 20_000);
            Run(0.1);
        }

        var own = _arrived.Count(each => each.Report.Age == default);
        Assert.InRange(own, 0.4 * _arrived.Count, 0.6 * _arrived.Count);
    }

    [Fact]
    public void Heartbeats_are_sent_while_the_ping_waits_behind_entries()
    {
        Occupy(bytes: 1_000_000);
        Send("other", 60_000);
        for (var second = 0; second < 20; second++)
        {
            Send("g", 300);
            Run(1.1);
        }

        Assert.Equal(21, _arrived.Count);
    }

    private void Run(double seconds) =>
        _time.RunUntil(_time.Now + TimeSpan.FromSeconds(seconds), () => false);

    private void Send(string group, int bytes, bool isPartial = false, bool isRelayed = false)
    {
        var author = Protocol.Some.Author(isRelayed ? 2 : 1);
        var age = TimeSpan.FromMilliseconds(isRelayed ? 1 : 0);
        var report = new GossipMessage.GroupReport(default, new byte[bytes], default, age)
        {
            Label = new(group, author, WorkerSettings.DefaultTimeout, isPartial),
        };
        Call((now, outbox) => _monitor.Send(report, now, outbox));
    }

    /// <summary>Returns the time until these bytes have arrived.</summary>
    private TimeSpan Occupy(int bytes)
    {
        _busyUntil = new[] { _busyUntil, _time.Now }.Max()
            + TimeSpan.FromSeconds(bytes / BytesPerSecond);
        return _busyUntil - _time.Now;
    }

    private void Transmit(GossipMessage message)
    {
        if (message is GossipMessage.GroupReport report)
        {
            _arrived.Add((report, _time.Now + Occupy(report.Status.Length + 150)));
        }
        else if (message is GossipMessage.Ping(var token))
        {
            _time.In(Occupy(50) + TimeSpan.FromMilliseconds(50), () => Call((now, outbox) =>
                _monitor.TakeFrame(10, new GossipMessage.Pong(token), now, outbox)));
        }
    }

    private void Call(Action<ClockReading, Outbox> call)
    {
        var outbox = new Outbox();
        call(new(_time.Now, 0), outbox);
        foreach (var (delay, _) in outbox.Drain().OfType<Effect.After>())
        {
            _time.In(delay, () => Call(_monitor.Check));
        }
    }
}
