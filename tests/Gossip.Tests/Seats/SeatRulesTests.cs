using System.Collections.Immutable;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Seats;

[Row("G43")]
public sealed class SeatRulesTests
{
    private static readonly TopicName Orders = new("orders");
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly Seat Own = Held(1);

    [Theory]
    [InlineData(true, 1, 100, "Held")]
    [InlineData(true, 10, 100, "Silent")]
    [InlineData(true, 30, 100, "Vacant")]
    [InlineData(false, 0, 100, "Vacant")]
    [InlineData(false, 0, 29, "Silent")]
    [InlineData(false, 500, 29, "Silent")]
    public void The_lock_the_renewal_and_the_servers_uptime_decide_together(
        bool isLocked, int secondsSinceRenewal, int uptime, string expected)
    {
        var seat = Held(2) with
        {
            IsLocked = isLocked,
            SinceRenewal = TimeSpan.FromSeconds(secondsSinceRenewal),
        };
        var list = ListOf(seat) with { ServerUptime = TimeSpan.FromSeconds(uptime) };

        Assert.Equal(expected, $"{list.StateOf(seat)}");
        Assert.Equal(SeatState.Vacant, list.StateOf(seat with { IsReleased = true }));
    }

    [Fact]
    public void An_instance_takes_the_last_used_seat_that_its_application_and_release_can_use()
    {
        var last = Vacant(2, minutes: 5);
        var list = ListOf(
            Vacant(3, minutes: 9), last, Vacant(4, minutes: 1) with { Application = "other" },
            Vacant(5, minutes: 1) with { Format = 14 });

        Assert.Equal(new SeatChoice.Take(last), list.Choose("shop", TimeSpan.Zero));
        Assert.Equal(new SeatChoice.Create(), list.Choose("third", TimeSpan.Zero));
    }

    [Fact]
    public void A_seat_that_is_being_read_or_is_silent_is_awaited_instead_of_creating_another()
    {
        var read = Held(2) with { Claim = new(2, Instance: 99) };
        var silent = Held(3) with { SinceRenewal = TimeSpan.FromSeconds(10) };

        Assert.Equal(new SeatChoice.Wait(), ListOf(read).Choose("shop", TimeSpan.Zero));
        Assert.Equal(new SeatChoice.Take(read), ListOf(read).Choose("shop", SeatList.Lease));
        Assert.Equal(new SeatChoice.Wait(), ListOf(silent).Choose("shop", SeatList.Lease));
        Assert.Equal(new SeatChoice.Create(), ListOf(silent).Choose("shop", Now));
    }

    [Fact]
    public void A_vacant_seat_hides_a_topic_until_its_last_occupant_has_been_read()
    {
        var vacant = Vacant(2, minutes: 1);
        var view = ViewOf(vacant);

        Assert.True(view.MayHide(Orders, new(), Now));
        Assert.False(view.MayHide(new("other"), new(), Now));
        Assert.True(WithReading(view, vacant.Occupant + 1).MayHide(Orders, new(), Now));
        Assert.False(WithReading(view, vacant.Occupant).MayHide(Orders, new(), Now));
    }

    [Fact]
    public void An_occupant_that_has_only_lost_the_database_is_not_read()
    {
        var seat = Held(2) with { IsLocked = false };

        Assert.Single(ViewOf(seat).FindUnread(_ => true));
        Assert.Empty((ViewOf(seat) with { Connected = [seat.Claim] }).FindUnread(_ => true));
    }

    [Fact]
    public void A_lost_peer_hides_writes_until_a_renewal_shows_that_it_is_behind_a_partition()
    {
        var seat = Held(2) with { SinceRenewal = TimeSpan.FromSeconds(1) };
        var peer = new Peer(seat.Did, 1, "", null) { IsMember = true };
        var connected = new MemberContact().After(new Signal.PeerUp(new(1), peer), TimeSpan.Zero);

        Assert.False(ViewOf(seat).MayHide(Orders, connected, Now));
        Assert.True(ViewOf(seat).MayHide(Orders, LostAgo(0.5), Now));
        Assert.False(ViewOf(seat).MayHide(Orders, LostAgo(2), Now));
        Assert.True(ViewOf(seat).MayHide(Orders, connected, Now + TimeSpan.FromSeconds(6)));

        MemberContact LostAgo(double seconds) => connected.After(
            new Signal.PeerDown(new(1), "lost"), Now - TimeSpan.FromSeconds(seconds));
    }

    [Fact]
    public void A_seat_that_was_just_taken_hides_writes_until_it_connects_or_a_lease_has_passed()
    {
        var seat = Held(2);
        var taken = ViewOf(seat).After(null);
        var connected = (taken with { Connected = [seat.Claim] }).After(taken);
        var late = (taken with { AsOf = Now + SeatList.Lease }).After(taken);

        Assert.True(taken.MayHide(Orders, new(), Now));
        Assert.False(connected.MayHide(Orders, new(), Now));
        Assert.False(ViewOf(seat).After(connected).MayHide(Orders, new(), Now));
        Assert.False(late.MayHide(Orders, new(), late.AsOf));
    }

    [Fact]
    public void Only_an_old_seat_of_the_same_application_that_was_read_entirely_is_deleted()
    {
        var old = Vacant(2, minutes: 24 * 60);

        Assert.True(IsDeleted(old));
        Assert.False(IsDeleted(Vacant(2, minutes: 23 * 60)));
        Assert.False(IsDeleted(old with { Application = "other" }));
        Assert.Empty(ViewOf(old).FindDeletable(_ => true));
        Assert.Empty(WithReading(ViewOf(old), old.Occupant).FindDeletable(_ => false));

        static bool IsDeleted(Seat seat) =>
            WithReading(ViewOf(seat), seat.Occupant).FindDeletable(_ => true).Any();
    }

    [Fact]
    public void Only_a_later_taking_supersedes_a_claim()
    {
        var seat = Held(2) with { Claim = new(5, Instance: 7) };
        var list = ListOf(seat);

        Assert.True(list.IsSuperseded(seat.Did, new(4, 7)));
        Assert.True(list.IsSuperseded(seat.Did, new(5, 8)));
        Assert.False(list.IsSuperseded(seat.Did, new(5, 7)));
        Assert.False(list.IsSuperseded(seat.Did, new(6, 8)));
    }

    private static Seat Held(long id)
    {
        using var key = P256Signer.Generate();
        return new(id, key.Self, "shop")
        {
            Claim = new(1, id),
            Occupant = id,
            IsLocked = true,
            Format = 13,
        };
    }

    private static Seat Vacant(long id, int minutes) =>
        Held(id) with { IsReleased = true, SinceUse = TimeSpan.FromMinutes(minutes) };

    private static SeatList ListOf(params Seat[] others) => new([Own, .. others], Now, 13);

    private static SeatView ViewOf(Seat other)
    {
        var topics = ImmutableDictionary<TopicName, SeatTopic>.Empty.Add(Orders, new(Orders, null));
        var view = new SeatView(ListOf(other), Own, Now);
        return view with { Topics = view.Topics.Add(other.Id, topics) };
    }

    private static SeatView WithReading(SeatView view, long occupant) =>
        view with { Readings = view.Readings.Add(2, new(occupant, [Orders])) };
}
