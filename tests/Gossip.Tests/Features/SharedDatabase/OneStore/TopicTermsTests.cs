using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage.Shared;

namespace Gossip.Tests.Seats;

/// <summary>Which seats decide what a shared store keeps, and how their limits combine.</summary>
[Row("G56")]
public sealed class TopicTermsTests
{
    private const long ServerTime = 1_000_000;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly Seat Own = Held(1, "shop");

    [Fact]
    public void An_age_limit_beside_a_quota_deletes_only_what_is_beyond_both()
    {
        var limits = Combine(Keeping(Day), (Held(2), Keeping(default, 500))).Limits;

        Assert.Equal((new KeepBounds(default, 500), Day), (limits.General, limits.Grace));
    }

    [Fact]
    public void A_quota_of_all_topics_deletes_nothing_that_another_application_keeps()
    {
        var quota = Keeping(default) with { NodeBytes = 900 };

        var sibling = Combine(quota, (Held(2, "shop"), quota)).Limits;
        var aged = Combine(quota, (Held(2), Keeping(Day))).Limits;
        var equal = Combine(quota, (Held(2), quota)).Limits;

        Assert.Equal((TimeSpan.Zero, 0), (sibling.NodeGrace, sibling.General.Bytes));
        Assert.Equal(Day, aged.NodeGrace);
        Assert.Equal((TimeSpan.MaxValue, 900), (equal.NodeGrace, equal.General.Bytes));
    }

    /// <summary>Retention would otherwise wait forever for a peer outside the database.</summary>
    [Fact]
    public void A_peer_has_a_seat_as_soon_as_the_list_that_admitted_it_says_so()
    {
        var (known, added) = (Held(2), Held(3));
        var (view, latest) = (ViewOf(known), ViewOf(added).List);

        Assert.True(OtherSeats.Includes(added.Did, latest, view));
        Assert.False(OtherSeats.Includes(Held(4).Did, latest, view));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 4)]
    public void Only_instances_that_are_alive_take_turns(bool isOtherAlive, int ownTurns)
    {
        var other = Held(2, "shop") with { IsLocked = isOtherAlive };

        var terms = Combine(Keeping(Day), (other, Keeping(Day)));

        Assert.Equal(ownTurns, Enumerable.Range(0, 4).Count(round => terms.HasTurn(round)));
    }

    [Theory]
    [InlineData((int)SeatTraits.Publishes, true)]
    [InlineData((int)SeatTraits.None, false)]
    [InlineData((int)(SeatTraits.Publishes | SeatTraits.Reads), false)]
    [InlineData((int)(SeatTraits.Publishes | SeatTraits.Protects), false)]
    [InlineData((int)(SeatTraits.Publishes | SeatTraits.HasOwnLimit), false)]
    [InlineData((int)(SeatTraits.Publishes | SeatTraits.HasOutsidePeers), false)]
    public void Only_a_mere_publisher_does_not_count(int traits, bool deletes)
    {
        var terms = Combine(Keeping(Day), (Held(2), new(0, (SeatTraits)traits)));

        Assert.Equal((deletes, !deletes), (terms.Limits.IsBounded, terms.FindOverriding().Any()));
    }

    [Fact]
    public void Nothing_is_lost_to_an_instance_that_starts_or_has_just_joined()
    {
        SeatTermsRow own = new(Own.Id, "shop", Keeping(Day) with { Occupant = Own.Occupant });
        var view = ViewOf(Held(2, "shop"));

        Assert.All<SeatTermsRow>(
            [
                new(2, "shop", null), new(2, "shop", Keeping(Day) with { Occupant = 7 }),
                new(3, "shop", Keeping(Day)),
            ],
            other => Assert.Same(SharedLimits.None, new TopicTerms([own, other], view).Limits));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("audit")]
    public void A_seat_that_is_not_listed_yet_belongs_to_its_application(string application)
    {
        var terms = new TopicTerms(
            [new(Own.Id, "shop", Keeping(Day)), new(3, application, null)], ViewOf(Held(2)));

        Assert.Equal(application, Assert.Single(terms.Others).Application);
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(90, false)]
    public void A_frozen_instance_holds_entries_for_an_hour(int minutes, bool holds)
    {
        var silence = TimeSpan.FromMinutes(minutes);
        var frozen = Held(2, "shop") with { SinceRenewal = silence, SinceUse = silence };

        var terms = Combine(Keeping(Day), (frozen, Holding(HoldKind.Actors, HoldKind.Latest)));

        Assert.Equal((holds, holds), (terms.ActorHolds.Any(), terms.Holds.Any()));
    }

    [Fact]
    public void An_absent_application_keeps_only_the_holds_that_it_needs_to_return()
    {
        var absent = Held(2) with { IsReleased = true };
        var stored = Holding(HoldKind.Actors, HoldKind.Latest, HoldKind.Replay);
        var ended = stored with { Holds = [.. stored.Holds.Select(hold => hold with { End = 1 })] };

        var terms = Combine(Keeping(Day), (absent, stored));

        Assert.Equal([HoldKind.Latest, HoldKind.Replay], terms.Holds.Select(hold => hold.Kind));
        Assert.Empty(terms.ActorHolds);
        Assert.Empty(Combine(Holding(HoldKind.Latest), (absent, ended)).Holds);
    }

    [Fact]
    public void Stored_terms_are_read_back_and_damaged_ones_are_unknown()
    {
        var floors = new SeatHold(HoldKind.Replay).Floors.Add(new(ulong.MaxValue, 3), 9);
        var terms = Keeping(Day, 5) with { Occupant = -4, Holds = [new(HoldKind.Replay, floors)] };
        terms = terms with { Chosen = new(Day, 7), Subscriptions = ["ledger", "über"] };
        terms = terms with { Archives = [Own.Did] };
        var bytes = SeatTermsFormat.Encode(terms);

        var read = SeatTermsFormat.Decode(bytes)!;

        Assert.Equal(
            terms with { Holds = [], Subscriptions = [], Archives = [] },
            read with { Holds = [], Subscriptions = [], Archives = [] });
        Assert.Equal(Own.Did, Assert.Single(read.Archives));
        Assert.Equal(terms.Subscriptions.AsEnumerable(), read.Subscriptions);
        Assert.Equal(floors, Assert.Single(read.Holds).Floors);
        Assert.Null(SeatTermsFormat.Decode(bytes[..^1]));
        Assert.Null(SeatTermsFormat.Decode([2, .. bytes[1..]]));
    }

    private static SeatTerms Keeping(TimeSpan keep, long bytes = 0) =>
        new(0, SeatTraits.HasOwnLimit)
        {
            Effective = new(keep, bytes),
        };

    private static SeatTerms Holding(params HoldKind[] kinds) => Keeping(Day) with
    {
        Holds = [.. kinds.Select(kind => new SeatHold(kind) { End = ServerTime + 1 })],
    };

    private static TopicTerms Combine(SeatTerms own, (Seat Seat, SeatTerms Terms) other) => new(
        [
            new(Own.Id, Own.Application, own with { Occupant = Own.Occupant }),
            new(
                other.Seat.Id, other.Seat.Application,
                other.Terms with { Occupant = other.Seat.Occupant }),
        ],
        ViewOf(other.Seat));

    private static SeatView ViewOf(Seat other) => new(
        new([Own, other], Day, Seat.OneStoreFormat) { ServerTime = ServerTime }, Own, Day);

    private static Seat Held(long id, string application = "audit")
    {
        using var key = P256Signer.Generate();
        var seat = new Seat(id, key.Self, application);
        return seat with { Claim = new(1, id), Occupant = id, IsLocked = true };
    }
}
