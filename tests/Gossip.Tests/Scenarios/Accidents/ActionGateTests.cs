using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Protocol.Peers;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Accidents;

/// <summary>The node asks once a second, and has one member, which is connected at first.</summary>
[Row("G42")]
public sealed class ActionGateTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly Did Member = Some.Author(1);

    private readonly ActionGate _gate = new(Patience);
    private MemberContact _contact = new();
    private ActionTerms _terms = ActionTerms.Own(Patience);
    private Func<ActionGate.Situation, ActionGate.Situation> _change = same => same;
    private MemberCopy? _copy = new(Member) { FetchedAsOf = TimeSpan.Zero };
    private TimeSpan _now;
    private int _links;

    public ActionGateTests() => Connect();

    [Fact]
    public void A_new_connection_holds_steps_back_until_the_comparison()
    {
        Assert.True(AskAfterASecond());
        Disconnect();
        Connect();

        Assert.False(AskAfterASecond());
        _copy = new(Member) { FetchedAsOf = _now };
        Assert.True(AskAfterASecond());
    }

    [Fact]
    public void A_failed_store_holds_steps_back_for_as_long_as_it_cannot_catch_up()
    {
        var failedAt = TimeSpan.FromSeconds(0.5);
        _change = known => known with { StoreFailedAt = failedAt, IsStoreFailing = true };
        Assert.Null(CountSecondsUntilAllowed());

        failedAt = _now;
        _change = known => known with { StoreFailedAt = failedAt };
        Assert.False(AskAfterASecond());
        _copy = new(Member) { FetchedAsOf = _now };
        Assert.True(AskAfterASecond());
    }

    [Fact]
    public void A_withdrawal_holds_steps_back_until_its_copies_have_arrived()
    {
        _change = known => known with { AwaitsCopies = true };

        Assert.Null(CountSecondsUntilAllowed());
    }

    [Theory]
    [InlineData(true, 15)]
    [InlineData(false, 60)]
    public void A_node_that_has_lost_its_member_waits_for_a_limited_time(bool isOwn, int seconds)
    {
        _terms = isOwn ? _terms : ActionTerms.Shared(Patience);
        AskAfterASecond();

        Disconnect();

        Assert.Equal(seconds, CountSecondsUntilAllowed());
    }

    [Fact]
    public void A_member_that_keeps_reconnecting_without_a_comparison_does_not_extend_the_wait()
    {
        AskAfterASecond();
        var seconds = CountSecondsUntilAllowed(() =>
        {
            if (_contact.Links.IsEmpty)
            {
                Connect();
            }
            else
            {
                Disconnect();
            }
        });

        Assert.Equal(15, seconds);
    }

    [Fact]
    public void The_time_after_a_clean_shutdown_does_not_use_up_the_wait_for_a_partition()
    {
        AskAfterASecond();
        _contact = _contact.After(new Signal.PeerDown(new(_links), "") { IsLeaving = true }, _now);
        for (var second = 0; second < 100; second++)
        {
            Assert.True(AskAfterASecond());
        }

        Connect();
        Assert.False(AskAfterASecond());
        Disconnect();

        Assert.Equal(15, CountSecondsUntilAllowed());
    }

    [Fact]
    public void A_member_that_is_slow_to_name_its_topics_is_waited_for()
    {
        _copy = null;
        _change = known => known with { Unnamed = [Member] };

        Assert.Equal(15, CountSecondsUntilAllowed());
    }

    [Fact]
    public void A_member_without_the_topic_is_waited_for_only_briefly()
    {
        _copy = null;

        Assert.Equal(2, CountSecondsUntilAllowed());
    }

    [Fact]
    public void A_member_that_may_not_write_is_not_waited_for()
    {
        Disconnect();
        _contact = _contact.Among(member => member != Member);

        Assert.True(AskAfterASecond());
    }

    [Fact]
    public void A_wait_that_ended_long_ago_does_not_shorten_the_next_one()
    {
        _copy = new(Member);
        CountSecondsUntilAllowed();

        _now += TimeSpan.FromHours(1);
        Disconnect();
        Connect();

        Assert.Equal(15, CountSecondsUntilAllowed());
    }

    [Fact]
    public void A_member_that_was_never_compared_does_not_use_up_the_wait_for_a_partition()
    {
        _copy = new(Member);
        for (var second = 0; second < 100; second++)
        {
            AskAfterASecond();
        }

        Disconnect();

        Assert.Equal(15, CountSecondsUntilAllowed());
    }

    private void Connect()
    {
        var peer = new Peer(Member, 1, "", null) { IsMember = true };
        _contact = _contact.After(new Signal.PeerUp(new(++_links), peer), _now);
    }

    private void Disconnect() =>
        _contact = _contact.After(new Signal.PeerDown(new(_links), ""), _now);

    private bool AskAfterASecond()
    {
        _now += TimeSpan.FromSeconds(1);
        var known = new ActionGate.Situation(
            new(new(_now, 1_800_000_000_000)), _contact, _copy is { } copy ? [copy] : []);
        return _gate.Judge(_change(known)).Allows(_terms);
    }

    /// <summary>Returns null if the step still waits after an hour.</summary>
    private int? CountSecondsUntilAllowed(Action? eachSecond = null)
    {
        for (var seconds = 1; seconds <= 3600; seconds++)
        {
            eachSecond?.Invoke();
            if (AskAfterASecond())
            {
                return seconds;
            }
        }

        return null;
    }
}
