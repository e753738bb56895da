using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>Which entries a node asks for first.</summary>
[Row("B8")]
public sealed class PullSchedulerTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);

    private static readonly int Page = new GossipLimitOptions().PageEntriesMax;

    [Fact]
    public void A_busy_author_delays_nobody()
    {
        var busy = Lacking(1, 100_000);
        var wants = FirstPull([busy, .. Enumerable.Range(2, 20).Select(i => Lacking(i, 2))]);
        Assert.Equal(21, wants.Length);
        Assert.All(wants[..20], want => Assert.Equal(2, want.Entries.Slots));
        Assert.Equal(busy.Log, wants[20].Log);
        Assert.Equal(Page - 40, wants[20].Entries.Slots);
    }

    [Fact]
    public void Busy_authors_share_a_page() => Assert.All(
        FirstPull([.. Enumerable.Range(1, 4).Select(author => Lacking(author, 100_000))]),
        want => Assert.Equal(Page / 4, want.Entries.Slots));

    /// <summary>Slot 2 was dropped on its way; slot 4 may still be on it.</summary>
    [Theory]
    [InlineData(true, 100, 1, 0)]
    [InlineData(true, 200_000, 1, 3)]
    [InlineData(false, 200_000, 2, 3)]
    [InlineData(false, 200_000, 1, 0)] // The peer that pushes: its head came after slot 4.
    public void The_push_of_a_large_entry_gets_time_by_its_size(
        bool isRound, int bytes, int firstLink, int graces)
    {
        var (author, rig) = (new ReplicaRig(ReplicaRig.Name, new(1)), new ReplicaRig());
        Enumerable.Range(0, 3).ToList().ForEach(_ => author.Publish(new string('x', bytes)));
        rig.Announce(author.Written[0], author.Written[2]);
        RoundId? round = isRound ? new(1, true) : null;
        var shown = Lacking(1, 4) with { Log = author.Written[0].Header.Log };
        foreach (var link in Enumerable.Range(firstLink, 5).Select(number => new Link(number)))
        {
            rig.Tell(new Signal.Subscribed(link, Some.Author(2), Topic, true));
            rig.Tell(new Signal.DigestsReceived(link, Topic, round, [shown]));
        }

        var askedAfter = new Dictionary<long, int>();
        for (var waited = isRound ? 0 : -1; waited <= graces; waited++)
        {
            Requested(rig).ForEach(seq => askedAfter.TryAdd(seq, waited));
            rig.Pass(rig.Options.Times.PullGrace);
        }

        Assert.Equal(new() { [2] = 0, [4] = graces }, askedAfter);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(3L, 0)]
    public void The_wait_leaves_a_round_most_of_its_time_and_spares_a_closed_log(
        long? closedAt, int graces)
    {
        var (author, rig) = (new ReplicaRig(ReplicaRig.Name, new(1)), new ReplicaRig());
        var grace = rig.Options.Times.PullGrace;
        rig.Options = rig.Options with { Times = new() { RoundTimeout = 4 * grace } };
        rig.Restart();
        author.Publish(new string('x', 200_000));
        rig.Announce(author.Written[0]);
        var shown = Lacking(1, 2) with { Log = author.Written[0].Header.Log, ClosedAt = closedAt };
        rig.Tell(new Signal.Subscribed(new(2), Some.Author(2), Topic, true));

        rig.Tell(new Signal.DigestsReceived(new(2), Topic, new RoundId(1, true), [shown]));

        Assert.Equal(graces == 0, Requested(rig).Contains(2));
        rig.Pass(graces * grace);
        Assert.Contains(2, Requested(rig));
    }

    [Fact]
    public void A_peer_that_fills_the_queue_of_waiting_offers_keeps_no_other_from_being_asked()
    {
        var (author, rig) = (new ReplicaRig(ReplicaRig.Name, new(1)), new ReplicaRig());
        author.Publish(new string('x', 200_000));
        rig.Announce(author.Written[0]);
        var shown = Lacking(1, 2) with { Log = author.Written[0].Header.Log };
        rig.Tell(new Signal.Subscribed(new(2), Some.Author(2), Topic, true));
        rig.Tell(new Signal.DigestsReceived(
            new(2), Topic, null, [.. Enumerable.Repeat(shown, 65_536)]));
        rig.Pass(rig.Options.Times.PullGrace);
        Assert.Empty(Requested(rig));

        rig.Tell(new Signal.DigestsReceived(new(1), Topic, new RoundId(1, true), [shown]));
        Assert.Equal([2L], Requested(rig));
    }

    private static List<long> Requested(ReplicaRig rig) =>
    [
        .. rig.Told.OfType<Signal.Send>().Select(sent => sent.Message)
            .OfType<GossipMessage.PullRequest>().SelectMany(pull => pull.Wants)
            .SelectMany(want => want.Entries).Select(range => range.Last),
    ];

    private static LogDigest Lacking(int author, long entries) => new(
        Some.Log(author), new(1, entries, IntervalSet.Empty), 7, null, 7);

    private static WantedEntries[] FirstPull(LogDigest[] shown)
    {
        var rig = new ReplicaRig();
        rig.Tell(new Signal.DigestsReceived(new(1), Topic, new RoundId(1, true), [.. shown]));
        return [.. rig.Told.OfType<Signal.Send>()
            .Select(sent => sent.Message).OfType<GossipMessage.PullRequest>().First().Wants];
    }
}
