using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>When a problem with a peer is reported, and when it is forgotten.</summary>
public sealed class PeerProblemsTests
{
    private static readonly Did Peer = Some.Author(2);

    private readonly Clock _clock = new();
    private readonly PeerProblems _problems;

    public PeerProblemsTests() => _problems = new(new(), _clock);

    [Theory]
    [InlineData(9, 1UL, true)]
    [InlineData(9, 2UL, false)]
    [InlineData(1, 1UL, false)]
    [InlineData(25, 1UL, false)]
    public void Only_one_process_that_closes_twice_after_the_idle_timeout_has_stalled(
        int seconds, ulong secondProcess, bool hasStalled)
    {
        Close(seconds, 1);
        Assert.Empty(_problems.Current([]));

        Close(seconds, secondProcess);

        Assert.Equal(hasStalled ? 1 : 0, _problems.Current([]).Length);
    }

    [Fact]
    public void A_lasting_problem_is_news_only_until_it_is_logged()
    {
        PeerProblem problem = new(Peer, "b:1", PeerProblemKind.WrongNetwork);
        Assert.True(_problems.Note(problem));
        Assert.True(_problems.Note(problem));

        _problems.MarkLogged(problem);

        for (var minute = 0; minute < 10; minute++)
        {
            _clock.Elapsed += TimeSpan.FromMinutes(1);
            Assert.False(_problems.Note(problem));
        }

        _problems.ClearRefusals(Peer);
        Assert.True(_problems.Note(problem));
    }

    [Fact]
    public void A_problem_ends_when_it_is_solved_or_does_not_recur()
    {
        PeerView connected = new($"{Peer}", "b:1", "connected", 0, 0, 1, null);
        _problems.Note(new(Peer, "b:1", PeerProblemKind.WrongNetwork));
        _problems.Note(new(Peer, "b:1", PeerProblemKind.DifferentSecret) { IsRefusal = false });
        _problems.ClearRefusals(Peer);
        Assert.Equal(PeerProblemKind.DifferentSecret, Assert.Single(_problems.Current([])).Kind);

        _clock.Elapsed += TimeSpan.FromHours(1);
        Assert.Empty(_problems.Current([]));
        Assert.Single(_problems.Current([connected]));

        _problems.ClearSecret(Peer);
        Assert.Empty(_problems.Current([connected]));
    }

    [Fact]
    public void Strangers_do_not_displace_the_problem_of_a_dialled_peer()
    {
        var dialled = new PeerProblem(Peer, "b:1", PeerProblemKind.DifferentSecret);
        _problems.Note(dialled);
        _problems.Note(dialled with { Address = "c:1", IsIncoming = true });

        for (var i = 0; i < 300; i++)
        {
            _clock.Elapsed += TimeSpan.FromMilliseconds(1);
            _problems.Note(dialled with { Peer = P256Signer.Generate().Self, IsIncoming = true });
        }

        var current = _problems.Current([]);
        Assert.Equal((256, dialled), (current.Length, current[0]));
    }

    [Fact]
    public void An_outdated_peer_is_a_problem_of_the_node_until_it_is_upgraded_or_stays_away()
    {
        PeerProblem seen = new(Peer, "b:1", PeerProblemKind.Outdated, "hall") { IsExpected = true };
        _problems.Note(seen);
        _problems.Note(seen with { IsExpected = false, IsIncoming = true });

        var problem = Assert.Single(_problems.FindOutdated());
        Assert.Equal(("peer-outdated", $"{Peer}"), (problem.Code, problem.Subject));
        Assert.Matches("hall.* at b:1 runs Gossip 0.5.0 or earlier", problem.Message);

        _problems.ClearRefusals(Peer);
        Assert.Empty(_problems.FindOutdated());

        _problems.Note(seen);
        _clock.Elapsed += TimeSpan.FromSeconds(90);
        Assert.Empty(_problems.FindOutdated());
    }

    [Fact]
    public void Outdated_strangers_take_bounded_memory_and_neither_cause_nor_hide_a_problem()
    {
        PeerProblem seen = new(Peer, "", PeerProblemKind.Outdated) { IsIncoming = true };
        _problems.Note(seen with { IsExpected = true });

        for (var i = 0; i < 300; i++)
        {
            _clock.Elapsed += TimeSpan.FromMilliseconds(1);
            using var keys = P256Signer.Generate();
            _problems.Note(seen with { Peer = keys.Self, IsIncoming = i % 2 == 0 });
        }

        Assert.Equal(256, _problems.Current([]).Length);
        Assert.Equal($"{Peer}", Assert.Single(_problems.FindOutdated()).Subject);
    }

    /// <summary>Runs a session that the peer closes after some time.</summary>
    private void Close(int seconds, ulong process)
    {
        var (link, outbox, options) = (new Link(1), new Outbox(), new GossipOptions());
        var session = new PeerSession(
            link, Peer, null, new(1), new(Some.Author(1), 1, "test", ""), options);
        var hello = Handshake.Own(new(Peer, process, "test", "b:1"), new(2), options);
        session.Handle(new Signal.Started(), new(_clock.Elapsed, 1), outbox);
        session.Handle(
            new Signal.Frame(link, MessageCodec.Encode(hello, null)), new(_clock.Elapsed, 1),
            outbox);
        _clock.Elapsed += TimeSpan.FromSeconds(seconds);
        session.Handle(new Signal.LinkClosed(link, "closed"), new(_clock.Elapsed, 1), outbox);
        foreach (var shown in outbox.Drain().OfType<Effect.Show>())
        {
            _problems.Note(Assert.IsType<StatusView.Problem>(shown.View).Seen);
        }
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
