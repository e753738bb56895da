using Gossip.Mqtt.Sessions;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>A client has only one salvaged record, which an ancestor must not displace.</summary>
[Row("G42")]
public sealed class SalvageTests
{
    private static readonly SessionRecord Loser = Record(listener: 1, connection: 100_000);
    private static readonly SessionRecord Parent = Record(listener: 2, connection: 200_000);

    [Fact]
    public void An_earlier_write_of_the_resumed_connection_is_not_salvaged()
    {
        var winner = Record(listener: 2, connection: 300_000) with
        {
            Fork = new(Version: 1) { Parent = (Parent with { Writes = 3 }).Version },
        };

        Assert.Null(SessionFork.Salvage(Parent, winner));
        Assert.NotNull(SessionFork.Salvage(Loser, winner));
    }

    [Theory]
    [InlineData(false, "a")]
    [InlineData(true, "a b")]
    public void A_later_record_does_not_displace_the_subscriptions_that_an_earlier_one_adds(
        bool addsOwn, string filters)
    {
        var earlier = Loser with { Fork = new(Version: 1), Subscriptions = [new("a", 1)] };
        var later = Parent with { Fork = addsOwn ? new(1) : null, Subscriptions = [new("b", 1)] };

        var united = SessionFork.Unite(earlier, later)!;

        var missing = SessionFork.FindMissing([], null, united);
        Assert.Equal(filters.Split(' '), missing.Select(s => s.Filter).Order());
        Assert.True(united.Version > later.Version + 1);
        Assert.Null(SessionFork.Unite(Loser, later));
    }

    [Fact]
    public void A_later_connection_on_the_same_side_replaces_an_earlier_one()
    {
        var winner = Record(listener: 9, connection: 900_000_000) with { Fork = new(Version: 1) };
        var first = Loser with { Fork = new(Version: 1), Subscriptions = [new("a", 1)] };
        var next = first with { Listener = 8, Connection = 800_000_000 };

        Assert.NotNull(UniteWithFirst(next));
        Assert.Null(UniteWithFirst(next with { Listener = first.Listener }));
        Assert.Null(UniteWithFirst(next with { Fork = new(1) { Parent = first.Version } }));
        Assert.Null(UniteWithFirst(next with { Fork = null }));

        SessionRecord? UniteWithFirst(SessionRecord later) => SessionFork.Unite(
            SessionFork.Salvage(first, winner)!, SessionFork.Salvage(later, winner)!);
    }

    [Fact]
    public void A_raised_record_does_not_displace_a_later_write_of_its_connection()
    {
        var first = Loser with { Fork = new(Version: 1), Subscriptions = [new("a", 1)] };
        var next = first with { Writes = 1, Subscriptions = [new("a", 1), new("b", 1)] };

        var united = SessionFork.Unite(next, SessionFork.DateAfter(first, Parent.Version));

        Assert.NotNull(united);
        Assert.Equal(["a", "b"], united.Subscriptions.Select(s => s.Filter));
    }

    [Fact]
    public void A_united_record_gives_no_subscription_the_start_of_another_side()
    {
        var earlier = Loser with { Fork = new(Version: 1), Subscriptions = [StartingAt("early")] };
        var later = Parent with
        {
            Fork = new(Version: 1),
            Subscriptions =
            [
                .. Enumerable.Range(0, SubscriptionSections.StartsMax)
                    .Select(number => StartingAt($"late{number}")),
            ],
        };

        var bytes = SessionRecordFormat.Encode(SessionFork.Unite(earlier, later)!);

        var stored = SessionRecordFormat.TryDecode(bytes)!.Subscriptions;
        Assert.Null(stored.Single(s => s.Filter == "early").Start);

        static ClientSubscription StartingAt(string name) => new(name, 1) { Start = new(name) };
    }

    [Fact]
    public void A_united_record_keeps_the_longer_expiry_and_avoids_the_ids_of_both_sides()
    {
        var earlier = Loser with { Fork = new(Version: 1), HasUsedQos2 = true };
        var complete = new StoredExchanges(Salt: 7, Block: 1) { IsComplete = true };
        var later = Parent with { Expiry = TimeSpan.FromMinutes(1), Exchanges = complete };
        var resumed = Record(listener: 3, connection: 300_000) with { Exchanges = complete };

        var united = SessionFork.Unite(earlier, later)!;

        Assert.Equal(earlier.Expiry, united.Expiry);
        var (merged, _) = SessionFork.Merge(resumed, united, awaitsOthers: false);
        Assert.NotEqual(complete.Salt, merged.Exchanges!.Salt);
    }

    [Fact]
    public void The_corrections_of_all_sides_are_kept()
    {
        var earlier = Loser with { Fork = new(Version: 1), Corrections = ["a"] };
        var later = Parent with { Corrections = ["b"] };
        var resumed = Record(listener: 3, connection: 300_000) with { Corrections = ["b", "c"] };

        var united = SessionFork.Unite(earlier, later)!;
        var (merged, _) = SessionFork.Merge(resumed, united, awaitsOthers: false);

        Assert.Equal(["a", "b", "c"], merged.Corrections.Order());
    }

    [Fact]
    public void The_deletion_of_a_united_record_does_not_stand_for_a_later_write()
    {
        var united = SessionFork.Unite(Loser with { Fork = new(Version: 1) }, Parent)!;

        var next = Parent with { Writes = 1 };

        Assert.False(next.IsContinuedAt(united.Version + 1));
    }

    private static SessionRecord Record(long listener, long connection) =>
        new(new("", "device"), listener, connection) { Expiry = TimeSpan.FromHours(1) };
}
