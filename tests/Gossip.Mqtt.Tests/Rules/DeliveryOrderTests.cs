using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Tests;

public sealed class DeliveryOrderTests
{
    private static readonly ClientKey Client = new("", "c");
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    [Fact]
    public void A_burst_of_late_values_with_qos_2_gets_one_correction_after_a_pause()
    {
        var session = Open(new ClientSubscription("a", 2));
        var current = Value("a");
        session.Feed.OfferLive(Message(1) with { Correction = current });
        session.Feed.OfferLive(Message(2) with { Correction = current });

        Assert.Equal([false, false], Drain(session, Now).Select(m => m.Fields.Retain));
        Assert.Equal("a", Assert.Single(session.CorrectionsToStore));
        var correction = Assert.Single(Drain(session, Now + CorrectionQueue.Pause));
        Assert.Same(current, correction.Message);
        Assert.True(correction.Fields.Retain);
        Assert.Equal("a", Assert.Single(session.CorrectionsToStore));
        session.Finish(correction.Fields.PacketId);
        Assert.Empty(session.CorrectionsToStore);
    }

    [Fact]
    public void A_newer_value_makes_a_correction_unnecessary()
    {
        var session = Open(new ClientSubscription("a", 2));
        session.Feed.OfferLive(Message(1) with { Correction = Value("a") });
        session.Feed.OfferLive(Message(2));

        Assert.Equal(2, Drain(session, Now).Count);
        Assert.Empty(Drain(session, Now + CorrectionQueue.Pause));
    }

    [Fact]
    public void A_correction_that_finds_no_room_is_stored_and_does_not_hold_the_cursor()
    {
        var session = Open(new ClientSubscription("a", 2));
        session.Open(receiveMaximum: 1, null);
        var current = new Publication("a", default, new Dictionary<string, string>());
        session.Feed.OfferLive(Message(1) with { Correction = current });
        Assert.Single(Drain(session, Now));

        Assert.Equal("1", session.Close(After(1)).Sent.Cursor);
        Assert.Equal("a", Assert.Single(session.CorrectionsToStore));
    }

    [Fact]
    public void A_scan_is_stored_from_its_first_message_that_nothing_else_will_repeat()
    {
        var session = Open();
        session.Open(receiveMaximum: 2, null);
        session.Subscribe(new("#", 1), wantsRetained: true);
        session.AddRetained(session.PendingScan!, [Value("a"), Value("b"), Value("c")], null);
        session.Finish(Drain(session, Now)[0].Fields.PacketId);

        Assert.Equal("a", session.SubscriptionsToStore(After(0))[0].RetainedAfter);
        session.Close(After(0));
        Assert.Equal("b", session.SubscriptionsToStore(After(0))[0].RetainedAfter);
    }

    [Theory]
    [InlineData(3, 10, true)]
    [InlineData(Session.SentNamesMax, 4, false)]
    [InlineData(100, 100, false)]
    public void Too_many_corrections_become_a_scan(int count, int length, bool areListed)
    {
        var names = Enumerable.Range(0, count).Select(n => $"{n}".PadLeft(length, 'x'));
        var record = new SessionRecord(Client, 1, 1)
        {
            Subscriptions = [new("#", 1), new("$share/group/#", 1)],
        };

        var changed = record.WithCorrections([.. names]);

        Assert.Equal(areListed ? count : 0, changed.Corrections.Length);
        Assert.Equal(
            [areListed ? null : "", null], changed.Subscriptions.Select(s => s.RetainedAfter));
    }

    [Fact]
    public void Many_subscriptions_can_be_replaced_and_removed()
    {
        var session = Open([.. Enumerable.Range(1, 50).Select(n => Numbered($"{n}/#", n))]);
        var list = session.Subscriptions;
        list.Set(Numbered("3/#", 99));
        list.Remove("40/#");

        Assert.Equal([99u], list.Match(Value("3/x"))?.SubscriptionIds);
        Assert.Equal([41u], list.Match(Value("41"))?.SubscriptionIds);
        Assert.Null(list.Match(Value("40")));

        static ClientSubscription Numbered(string filter, int id) =>
            new(filter, 1) { Id = (uint)id };
    }

    [Fact]
    public void A_record_keeps_eight_starts_and_gives_later_subscriptions_the_last_of_them()
    {
        var subscriptions = Enumerable.Range(1, 10).Select(n => new ClientSubscription($"{n}", 1)
        {
            Start = new($"cursor {n}", new(n, 0)),
            MadeAt = TimeSpan.FromSeconds(n),
            RetainedAfter = n == 2 ? "name" : null,
        });
        var record = new SessionRecord(Client, 1, 1) { Subscriptions = [.. subscriptions] };

        var read = SessionRecordFormat.TryDecode(SessionRecordFormat.Encode(record))!;

        Assert.Equal(
            record.Subscriptions.Select(
                (s, i) => s with { Start = new($"cursor {Math.Min(i + 1, 8)}") }),
            read.Subscriptions);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-3600)]
    [InlineData(3600)]
    public void A_wrong_clock_makes_no_message_of_a_connected_peer_late(int offsetSeconds)
    {
        var origin = Now.AddYears(1).AddSeconds(offsetSeconds);
        var peer = new PeerReturn(lastSeen: Seconds(10), returnedAt: Seconds(100));
        peer.Note(1, origin.AddSeconds(50), origin, Seconds(100));
        peer.Note(2, origin.AddSeconds(101), origin, Seconds(101));

        // Its clock is set back, and this node has not measured that yet.
        peer.Note(3, origin.AddSeconds(20), origin, Seconds(102));

        var late = peer.Judge(1, origin.AddSeconds(50))!;
        Assert.True(late.Includes(Seconds(60)));
        Assert.False(late.Includes(Seconds(50)));
        Assert.False(late.Includes(Seconds(100)));
        Assert.Null(peer.Judge(2, origin.AddSeconds(101)));
        Assert.Null(peer.Judge(3, origin.AddSeconds(20)));

        static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);
    }

    private static Session Open(params ClientSubscription[] all)
    {
        var session = new Session(new(Client, [.. all]), new(MqttRights.All, Client), After(0));
        session.Open(ushort.MaxValue, null);
        session.Follow(After(0));
        return session;
    }

    private static TopicPlace After(int number) => new(new(number, 1), $"{number}");

    private static Publication Value(string name) =>
        new(name, default, new Dictionary<string, string> { [MqttHeaders.Qos] = "2" })
        {
            IsRetained = true,
        };

    private static PlacedMessage Message(int number) =>
        new(Value("a"), After(number - 1), After(number));

    private static List<Outbound> Drain(Session session, DateTimeOffset now) =>
        [.. Enumerable.Range(0, 10).Select(_ => session.Next(now)).OfType<Outbound>()];
}
