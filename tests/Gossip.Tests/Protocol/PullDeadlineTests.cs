using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>How a topic treats pulls that are answered slowly, late or never.</summary>
[Row("G19")]
public sealed class PullDeadlineTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly Link Slow = new(1);
    private static readonly Link Other = new(2);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ReplicaRig _rig = new();
    private readonly List<Entry> _entries = [];

    public PullDeadlineTests()
    {
        for (var seq = 1; seq <= 3; seq++)
        {
            _entries.Add(ReplicaRig.Write(new(1), seq, _entries.LastOrDefault(), "text"));
        }
    }

    private int Penalties => _rig.Told.OfType<Signal.Misbehaved>().Count();

    [Fact]
    public void A_late_answer_is_stored_once()
    {
        Offer(Slow, 3);
        _rig.Pass(_rig.Options.Times.PullTimeout);

        Answer(Slow, Requests(Slow).Single(), 4096, [.. _entries]);
        Assert.Equal(3, _rig.Delivered.Count);
        Assert.Empty(_rig.Refused);

        Answer(Slow, Requests(Slow).Single(), 4096, [.. _entries]);
        Assert.Equal(1, _rig.Refused[RefusalCode.MessageUnexpected]);
    }

    [Fact]
    public void Pages_are_requested_together_and_their_failure_is_one_penalty()
    {
        Offer(Slow, 10_000);
        Answer(Slow, Requests(Slow).Single(), 4096, _entries[0]);
        var pages = Requests(Slow)[1..].Select(page => page.Wants.Single().Entries).ToArray();
        Assert.Equal(4, pages.Length);
        Assert.All(pages, page => Assert.InRange(page.Slots * _entries[0].Size, 4096, 4500));
        Assert.Equal(4 * pages[0].Slots, pages.Aggregate((all, page) => all.Union(page)).Slots);

        _rig.Pass(_rig.Options.Times.PullTimeout);

        Assert.Equal(1, Penalties);
    }

    [Fact]
    public void A_peer_that_ignores_the_page_limit_is_first_asked_for_few_entries()
    {
        _rig.Tell(new Signal.Subscribed(Other, Some.Author(2), Topic, true)
        {
            IsBasic = true,
        });

        Offer(Other, 10_000);

        Assert.Equal(16, Requests(Other).Single().Wants.Single().Entries.Slots);
    }

    [Theory]
    [InlineData(4096, 300)]
    [InlineData(512 * 1024, 5)]
    public void A_slow_peer_keeps_its_slots_for_five_minutes_unless_another_is_fast(
        int otherPageBytes, int seconds)
    {
        _rig.Tell(new Signal.Subscribed(Other, Some.Author(2), Topic, true));
        Offer(Other, 1);
        Answer(Other, Requests(Other).Single(), otherPageBytes, _entries[0]);
        Offer(Slow, 100);
        Offer(Other, 100);

        Assert.Equal(seconds, DelayUntil(() => Requests(Other).Length > 1));
        Assert.Equal(0, Penalties);
    }

    [Fact]
    public void A_slow_peer_cannot_keep_its_slots_by_answering_with_one_entry()
    {
        _rig.Tell(new Signal.Subscribed(Other, Some.Author(2), Topic, true));
        Offer(Slow, 20);
        Offer(Other, 20);
        var seconds = 0;
        DelayUntil(() => ++seconds > 20);
        Assert.Empty(Requests(Other));

        Answer(Slow, Requests(Slow).Single(), 4096, _entries[0]);

        Assert.Equal(19, Assert.Single(Requests(Other)).Wants.Single().Entries.Slots);
    }

    [Fact]
    public void A_pull_that_is_delayed_without_end_expires_after_an_hour()
    {
        Offer(Slow, 100);

        Assert.InRange(DelayUntil(() => Penalties > 0), 3600, 3605);
    }

    /// <summary>Reports a delay of the slow peer's pull each second; returns how often.</summary>
    private int DelayUntil(Func<bool> isDone)
    {
        var (request, seconds) = (Requests(Slow).Single().Request, 0);
        for (; !isDone(); seconds++)
        {
            _rig.Pass(Second);
            _rig.Tell(new Signal.PullDelayed(Topic, Slow, request));
        }

        return seconds;
    }

    private void Offer(Link link, long head)
    {
        var (log, id) = (_entries[0].Header.Log, _entries[0].Id.Hash.Prefix);
        _rig.Tell(new Signal.DigestsReceived(
            link, Topic, new RoundId(1, true),
            [new(log, new(1, head, IntervalSet.Empty), id, null, id)]));
    }

    private void Answer(
        Link link, GossipMessage.PullRequest request, int pageBytes, params Entry[] entries)
    {
        var answer = new GossipMessage.PullResponse(Topic, request.Request, [.. entries], [], []);
        _rig.Tell(new Signal.Received(link, Some.Author(9), answer, 1) { PageBytes = pageBytes });
    }

    private GossipMessage.PullRequest[] Requests(Link link) =>
    [
        .. _rig.Told.OfType<Signal.Send>().Where(sent => sent.Link == link)
            .Select(sent => sent.Message).OfType<GossipMessage.PullRequest>()
            .Where(request => request.Wants.Any(want => !want.Entries.IsEmpty)),
    ];
}
