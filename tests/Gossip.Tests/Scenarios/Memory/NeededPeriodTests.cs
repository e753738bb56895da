using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Memory;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Storage;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Memory;

/// <summary>What a newcomer to a backplane's topic fetches, in the time of two rigs.</summary>
[Row("G38")]
public sealed class NeededPeriodTests
{
    private static readonly TopicRef Topic = new("memory:_cluster/signalr/shop");
    private static readonly Link Between = new(2);
    private static readonly Link Third = new(3);

    private readonly ReplicaRig _member = Start(1);
    private readonly List<long> _transferred = [];
    private ReplicaRig _newcomer = null!;
    private int _answered;

    [Fact]
    public async Task Only_the_last_old_entry_is_fetched_and_the_roots_become_equal()
    {
        JoinAfterFiveEntries();
        Connect();

        await ExchangeAsync();

        Assert.Equal([5], _transferred);
        Assert.Equal(_member.Root, _newcomer.Root);
        Assert.Single(_newcomer.Told.OfType<Signal.CaughtUp>());
        Assert.Equal(5, Assert.Single(_newcomer.Stored.Logs).Floor);
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(35, 0, 0)]
    [InlineData(0, 3, 0)]
    [InlineData(5, 0, 30)]
    public async Task Entries_from_after_the_join_arrive_despite_delays_and_a_wrong_clock(
        int unconnectedSeconds, int questionSeconds, int clockStepSeconds)
    {
        JoinAfterFiveEntries();
        Publish(3);
        _member.UnixMilliseconds += clockStepSeconds * 1000;
        _newcomer.UnixMilliseconds -= clockStepSeconds * 1000;
        Pass(unconnectedSeconds, _member, _newcomer);
        Connect();
        Pass(questionSeconds, _member, _newcomer);

        await ExchangeAsync();

        Assert.Equal([5, 6, 7, 8], _transferred);
        Assert.Equal([0, 0, 0, 0], _newcomer.Missed);
    }

    [Theory]
    [InlineData(false, false, 8)]
    [InlineData(true, false, 5)]
    [InlineData(false, true, 5)]
    public async Task A_burst_is_skipped_only_by_a_node_that_has_no_use_for_it(
        bool isUsedAtAnswer, bool hasOtherMember, int firstFetched)
    {
        JoinAfterFiveEntries();
        _newcomer.Facts = new() { IsUnused = true };
        _newcomer.Restart();
        for (var i = 0; i < 5; i++)
        {
            _member.Publish(new string('x', 100_000));
            Pass(1, _member, _newcomer);
        }

        Connect();
        _newcomer.Facts = new() { IsUnused = !isUsedAtAnswer };
        if (hasOtherMember)
        {
            var answer =
                new GossipMessage.PullResponse(Topic.Id, HistorySkipping.Request, [], [], []);
            _newcomer.Tell(MemberWith(3) with { Link = Third });
            _newcomer.Tell(new Signal.Received(Third, MemberWith(3).Did, answer, 1));
        }

        await ExchangeAsync();

        Assert.Equal((firstFetched, 10), (_transferred[0], _transferred[^1]));
        Assert.Equal(_member.Root, _newcomer.Root);
    }

    [Fact]
    public async Task The_time_in_which_the_newcomer_was_frozen_counts()
    {
        JoinAfterFiveEntries();
        Publish(3);
        Pass(10, _member);
        _newcomer.UnixMilliseconds += 10_000;
        Connect();

        await ExchangeAsync();

        Assert.Equal([5, 6, 7, 8], _transferred);
    }

    [Fact]
    public async Task A_push_does_not_make_the_newcomer_give_up_what_it_has_not_requested_yet()
    {
        JoinAfterFiveEntries();
        Publish(3);
        Connect();
        _newcomer.Announce(_member.Written[^1]);
        Pass(3, _member, _newcomer);
        await AnswerAsync(FindUnanswered()!);
        Pass(4, _member, _newcomer);

        await ExchangeAsync();

        Assert.Equal([5, 6, 7, 8], _newcomer.Delivered.Select(dot => dot.Seq));
    }

    [Fact]
    public async Task A_log_whose_delivery_has_begun_gets_no_gap()
    {
        JoinAfterFiveEntries();
        _newcomer.Announce(_member.Written[0]);
        Connect();

        await ExchangeAsync();

        Assert.Equal([2, 3, 4, 5], _transferred);
    }

    [Fact]
    public async Task A_member_that_tells_no_starts_sends_everything()
    {
        _member.Needed = null;
        _member.Restart();
        JoinAfterFiveEntries();
        Connect();

        await ExchangeAsync();

        Assert.Equal([1, 2, 3, 4, 5], _transferred);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 5)]
    public async Task What_an_unreachable_node_lacks_is_fetched(bool hasShutDown, int fetched)
    {
        _member.Tell(new Signal.Subscribed(Third, Some.Author(3), Topic.Id, true));
        _member.Tell(new Signal.PeerDown(Third, "gone") { IsLeaving = hasShutDown });
        JoinAfterFiveEntries();
        Connect();

        await ExchangeAsync();

        Assert.Equal(fetched, _transferred.Count);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(10, 5)]
    public async Task A_newcomer_that_was_cut_off_fetches_what_an_unmet_member_may_lack(
        int unconnectedSeconds, int fetched)
    {
        _member.AwaitedMembers = [Some.Author(3)];
        _member.Restart();
        JoinAfterFiveEntries();
        Pass(unconnectedSeconds, _member, _newcomer);
        Connect();

        await ExchangeAsync();

        Assert.Equal(fetched, _transferred.Count);
    }

    [Fact]
    public async Task What_a_node_behind_a_relay_may_lack_is_fetched()
    {
        var distant = Start(3);
        distant.Publish("heartbeat");
        Pass(1, _member);
        _member.Announce(distant.Written[0]);
        JoinAfterFiveEntries();
        Connect();

        await ExchangeAsync();

        Assert.Equal(_member.Delivered, _newcomer.Delivered);
    }

    [Fact]
    public void The_period_of_a_cache_begins_with_its_node()
    {
        var joined = new ClockReading(TimeSpan.FromSeconds(7), 10_000);
        var preparation = TimeSpan.FromSeconds(2);

        var period = NeededPeriod.Of(new("memory:_cluster/fusioncache"), joined, preparation);

        Assert.Equal(new(-preparation, 1000), period!.Start);
    }

    private static ReplicaRig Start(int key)
    {
        var rig = new ReplicaRig(Topic, new(key));
        rig.Needed = NeededPeriod.Of(Topic.Name, new(rig.Now, rig.UnixMilliseconds), default);
        rig.Restart();
        return rig;
    }

    private static void Pass(int seconds, params ReplicaRig[] rigs)
    {
        for (var i = 0; i < seconds; i++)
        {
            Array.ForEach(rigs, rig => rig.Pass(TimeSpan.FromSeconds(1)));
        }
    }

    private static Signal.Subscribed MemberWith(int key) =>
        new(Between, new SimulatedKeys(key).Self, Topic.Id, true)
        {
            IsMember = true,
        };

    private void Publish(int entries)
    {
        for (var i = 0; i < entries; i++)
        {
            _member.Publish("message");
        }
    }

    private void JoinAfterFiveEntries()
    {
        Publish(5);
        Pass(15, _member);
        _newcomer = Start(2);
    }

    private void Connect()
    {
        _member.Tell(MemberWith(2));
        _newcomer.Tell(MemberWith(1));
        _newcomer.Tell(
            new Signal.DigestsReceived(Between, Topic.Id, new(1, true), [.. _member.Rows]));
    }

    private GossipMessage.PullRequest? FindUnanswered() =>
        _newcomer.Told.OfType<Signal.Send>().Where(sent => sent.Link == Between)
            .Select(sent => sent.Message).OfType<GossipMessage.PullRequest>()
            .ElementAtOrDefault(_answered);

    private async Task ExchangeAsync()
    {
        while (FindUnanswered() is { } request)
        {
            await AnswerAsync(request);
        }
    }

    private async Task AnswerAsync(GossipMessage.PullRequest request)
    {
        _answered++;
        _member.Tell(new Signal.Received(Between, MemberWith(2).Did, request, 1));
        var page = await PullPageReader.ReadAsync(
            _member.Store, _member.Served[^1], _member.Options.Sizes, default);
        _transferred.AddRange(page.Entries.Select(entry => entry.Dot.Seq));
        _newcomer.Tell(new Signal.Received(Between, MemberWith(1).Did, page, 1));
    }
}
