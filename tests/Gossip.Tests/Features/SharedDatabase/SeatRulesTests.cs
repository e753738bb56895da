using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Seats;

[Row("G43")]
public sealed class SeatRulesTests
{
    private const int Format = Seat.OneStoreFormat;

    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly Seat Own = Held(1);

    [Theory]
    [InlineData(true, 1, 100, "Held")]
    [InlineData(true, 10, 100, "Silent")]
    [InlineData(true, 30, 100, "Frozen")]
    [InlineData(true, 100_000, 100_000, "Frozen")]
    [InlineData(true, 30, 29, "Silent")]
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

    [Theory]
    [InlineData(true, 1, 100, true)]
    [InlineData(true, 599, 1000, true)]
    [InlineData(true, 600, 1000, false)]
    [InlineData(false, 45, 1000, true)]
    [InlineData(false, 600, 1000, false)]
    [InlineData(false, 5000, 29, true)]
    public void An_instance_may_run_until_it_releases_its_seat_or_any_outage_is_over(
        bool isLocked, int secondsSinceRenewal, int uptime, bool mayRun)
    {
        var silence = TimeSpan.FromSeconds(secondsSinceRenewal);
        var seat = Held(2) with { IsLocked = isLocked, SinceRenewal = silence, SinceUse = silence };

        Assert.Equal(mayRun ? [seat.Did] : [], OccupantsBeside(seat));
        Assert.Empty(OccupantsBeside(seat with { IsReleased = true }));

        IEnumerable<Did> OccupantsBeside(Seat other) =>
            (ListOf(other) with { ServerUptime = TimeSpan.FromSeconds(uptime) })
                .FindOccupants(Own, TimeSpan.Zero)!;
    }

    [Theory]
    [InlineData(1, 2, "Refuse")]
    [InlineData(1, 0, "Wait")]
    [InlineData(29, 28, "Wait")]
    [InlineData(30, 29, "Create")]
    public void An_outdated_instance_prevents_a_start_only_if_it_renews_its_seat(
        int secondsSinceRenewal, int waited, string expected)
    {
        var seat = Held(2) with
        {
            HasOutdatedHolder = true,
            SinceRenewal = TimeSpan.FromSeconds(secondsSinceRenewal),
        };

        Assert.Equal(expected, ChooseBeside(seat));
        Assert.Equal("Create", ChooseBeside(seat with { IsReleased = true }));

        string ChooseBeside(Seat other) =>
            ListOf(other).Choose("another", TimeSpan.FromSeconds(waited)).GetType().Name;
    }

    [Fact]
    public void A_seat_is_not_lost_because_one_list_took_its_holder_for_outdated()
    {
        var outdated = Held(2) with { HasOutdatedHolder = true };
        var predecessor = outdated with { Claim = new(7, Instance: 99), Occupant = 99 };

        Assert.Empty(ListOf(outdated).FindStillOutdated(ListOf(Held(2))));
        Assert.Empty(ListOf(outdated).FindStillOutdated(ListOf(predecessor)));
        Assert.Equal([outdated], ListOf(outdated).FindStillOutdated(ListOf(outdated)));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void An_instance_whose_seat_is_taken_gets_time_to_end_its_handlers(
        int seconds, bool mayRun)
    {
        var since = TimeSpan.FromSeconds(seconds);
        var read = Held(2) with { Claim = new(2, Instance: 99), SinceRenewal = since };
        var takenOver = Own with { IsTakenOver = true };

        Assert.Equal(mayRun ? [read.Did] : [], ListOf(read).FindOccupants(Own, TimeSpan.Zero)!);
        Assert.Equal(mayRun, ListOf().FindOccupants(takenOver, since) is null);
    }

    [Fact]
    public void An_instance_that_has_lost_its_seat_does_not_take_itself_for_the_only_one()
    {
        var taken = Own with { Claim = new(2, Instance: 99), Occupant = 99 };

        Assert.Null(new SeatList([taken], Now, Format).FindOccupants(Own, Now));
    }

    [Fact]
    public void An_instance_takes_the_last_used_seat_that_its_application_and_release_can_use()
    {
        var last = Vacant(2, minutes: 5);
        var list = ListOf(
            Vacant(3, minutes: 9), last, Vacant(4, minutes: 1) with { Application = "other" },
            Vacant(5, minutes: 1) with { Format = Format + 1 });

        Assert.Equal(new SeatChoice.Take(last), list.Choose("shop", TimeSpan.Zero));
        Assert.Equal(new SeatChoice.Create(), list.Choose("third", TimeSpan.Zero));
    }

    [Fact]
    public void A_seat_that_is_borrowed_or_is_silent_is_awaited_instead_of_creating_another()
    {
        var read = Held(2) with { Claim = new(2, Instance: 99) };
        var silent = Held(3) with { SinceRenewal = TimeSpan.FromSeconds(10) };

        Assert.Equal(new SeatChoice.Wait(), ListOf(read).Choose("shop", TimeSpan.Zero));
        Assert.Equal(new SeatChoice.Take(read), ListOf(read).Choose("shop", SeatList.Lease));
        Assert.Equal(new SeatChoice.Wait(), ListOf(silent).Choose("shop", SeatList.Lease));
        Assert.Equal(new SeatChoice.Create(), ListOf(silent).Choose("shop", Now));
    }

    [Fact]
    [Row("G56")]
    public void An_old_seat_is_awaited_after_a_restart_of_the_server_but_is_never_taken()
    {
        var settled = ListOf(Held(2) with { Format = 13, IsLocked = false });
        var restarted = settled with { ServerUptime = TimeSpan.FromSeconds(5) };

        Assert.Equal(new SeatChoice.Wait(), restarted.Choose("shop", TimeSpan.Zero));
        Assert.Equal(new SeatChoice.Create(), settled.Choose("shop", TimeSpan.Zero));
    }

    [Fact]
    [Row("G56")]
    public void A_frozen_seat_is_neither_awaited_nor_taken_nor_vacant()
    {
        var silence = TimeSpan.FromDays(2);
        var frozen = Held(2) with { SinceRenewal = silence, SinceUse = silence };
        var view = ViewOf(frozen);

        Assert.Equal(new SeatChoice.Create(), view.List.Choose("shop", TimeSpan.Zero));
        Assert.False(view.List.IsStillUnoccupied(frozen));
        Assert.Empty(view.Vacant);
        Assert.Empty(view.Occupied);
        Assert.Equal([frozen], view.Frozen);
        Assert.Equal([frozen], (view with { Connected = [frozen.Claim] }).Occupied);
    }

    [Fact]
    public void An_occupant_that_has_only_lost_the_database_keeps_its_seat()
    {
        var seat = Held(2) with { IsLocked = false };

        Assert.Single(ViewOf(seat).Vacant);
        Assert.Empty((ViewOf(seat) with { Connected = [seat.Claim] }).Vacant);
    }

    [Theory]
    [InlineData("other:7700", true, 1, 1)]
    [InlineData("", true, 1, 0)]
    [InlineData("other:7700", false, 1, 0)]
    [InlineData("other:7700", true, 40, 0)]
    public void An_instance_is_unreached_only_while_both_have_started_and_reach_the_database(
        string address, bool isDialing, int secondsBetweenViews, int secondsUnreached)
    {
        var seat = Held(2) with { Address = address };
        var first = (ViewOf(seat) with { IsDialing = isDialing }).After(null);

        var next = (first with { AsOf = Now + TimeSpan.FromSeconds(secondsBetweenViews) })
            .After(first);

        Assert.Equal(secondsUnreached, (next.AsOf - next.Unreached[seat.Claim].Since).TotalSeconds);
    }

    [Fact]
    [Row("G56")]
    public void A_seat_of_an_earlier_or_later_release_is_neither_taken_nor_caught_up_with()
    {
        var view = ViewOf(
            Held(2), Vacant(3, minutes: 1) with { Format = 0 },
            Vacant(4, minutes: 1) with { Format = 13 },
            Vacant(5, minutes: 1) with { Format = Format + 1 });

        Assert.Equal(new SeatChoice.Create(), view.List.Choose("shop", TimeSpan.Zero));
        Assert.Equal(
            [1, 2], view.List.Seats.Where(seat => view.IsReadable(seat.Did)).Select(s => s.Id));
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
            Format = Format,
        };
    }

    private static Seat Vacant(long id, int minutes) =>
        Held(id) with { IsReleased = true, SinceUse = TimeSpan.FromMinutes(minutes) };

    private static SeatList ListOf(params Seat[] others) => new([Own, .. others], Now, Format);

    private static SeatView ViewOf(params Seat[] others) => new(ListOf(others), Own, Now);
}
