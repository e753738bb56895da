using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class SessionTests
{
    private static readonly ClientKey Client = new("", "c");
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Overlapping_filters_give_one_copy_with_the_highest_qos_and_all_identifiers()
    {
        var session = Open(new("a", 0) { Id = 7 }, new("#", 2) { Id = 9 }, new("b", 1) { Id = 3 });
        session.Feed.OfferLive(Message(1));
        session.Feed.OfferLive(Message(1));

        var sent = Assert.Single(Drain(session)).Fields;
        Assert.Equal(2, sent.Qos);
        Assert.Equal([7u, 9u], sent.SubscriptionIds!.Order());
    }

    [Fact]
    public void The_cursor_stays_before_the_oldest_unacknowledged_message()
    {
        var session = Open(new ClientSubscription("a", 1));
        session.Feed.OfferLive(Message(3));
        session.Feed.OfferLive(Message(5));
        var ids = Drain(session).ConvertAll(message => message.Fields.PacketId);

        session.Advance(new MqttPubAckPacket { PacketIdentifier = ids[1] });
        Assert.Equal("2", session.Progress(After(9)).Cursor);
        session.Advance(new MqttPubAckPacket { PacketIdentifier = ids[0] });
        Assert.Equal("9", session.Progress(After(9)).Cursor);
    }

    [Fact]
    public void Qos_2_uses_32_ids_and_frees_one_only_after_pubrec_and_pubcomp()
    {
        var session = Open(new ClientSubscription("a", 2));
        Enumerable.Range(1, 40).ToList().ForEach(n => session.Feed.OfferLive(Message(n)));
        Assert.Equal(Enumerable.Range(1, 32), Drain(session).Select(m => (int)m.Fields.PacketId));

        session.Advance(new MqttPubCompPacket { PacketIdentifier = 5 });
        session.Advance(new MqttPubRecPacket { PacketIdentifier = 5 });
        Assert.Empty(Drain(session));
        session.Advance(new MqttPubCompPacket { PacketIdentifier = 5 });
        Assert.Equal(5, Assert.Single(Drain(session)).Fields.PacketId);
    }

    [Fact]
    public void Repeats_respect_the_receive_maximum_of_the_new_connection()
    {
        var first = Open(new ClientSubscription("a", 1));
        first.Feed.OfferLive(Message(1));
        first.Feed.OfferLive(Message(2));
        var sent = Drain(first);
        var second = new Session(first.Subscriptions, new(MqttRights.All, Client), After(0));
        second.Open(1, first.Close(After(2)));

        Assert.Equal([sent[0]], Drain(second));
        second.Finish(sent[0].Fields.PacketId);
        Assert.Equal([sent[1]], Drain(second));
    }

    [Fact]
    public void Own_expired_and_earlier_messages_are_left_out()
    {
        var session = Open(new ClientSubscription("a", 1) { NoLocal = true, Since = new(2, 0) });
        var own = new Dictionary<string, string> { [MqttHeaders.ClientId] = Client.Id };
        var expired = new Publication("a", default, Message(1).Content.Headers) { ExpiresAt = Now };
        session.Feed.OfferLive(Message(1));
        session.Feed.OfferLive(Message(2) with { Content = new("a", default, own) });
        session.Feed.OfferLive(Message(3) with { Content = expired });
        session.Feed.OfferLive(Message(4));

        Assert.Equal("4", Assert.Single(Drain(session)).Source!.After.Cursor);
    }

    [Fact]
    public void Any_interleaving_of_readers_and_client_delivers_each_message_once_in_order()
    {
        // The queue holds only eight of these, so it overflows all the time.
        var payload = new byte[MessageQueue.BytesMax / 8];
        var log = Enumerable.Range(1, 300).Select(n => Message(n, payload)).ToArray();
        for (var seed = 0; seed < 300; seed++)
        {
            Assert.Equal(log, Interleave(log, new Random(seed)));
        }
    }

    private static List<PlacedMessage> Interleave(PlacedMessage[] log, Random random)
    {
        var feed = new SessionFeed(After(0));
        var received = new List<PlacedMessage>();
        var pass = new object();
        int live = random.Next(20), stored = 0, action = 0;
        feed.Follow(After(live));
        for (var step = 0; step < 100_000 && received.Count < log.Length; step++)
        {
            action = random.Next(6) == 0 ? random.Next(4) : action;
            switch (action)
            {
                case 0 when live < log.Length:
                    feed.OfferLive(log[live++]);
                    break;
                case 1 when stored < log.Length:
                    feed.OfferStored(pass, log[stored++]);
                    break;
                case 2 when feed.Dequeue() is { } next:
                    received.Add(next);
                    break;
                case 3:
                    feed.EndPass(pass, After(stored));
                    pass = new();
                    var start = feed.BeginPass(pass, After(live))?.Start.Next.Position ?? 0;
                    stored = Math.Max(0, (int)start - random.Next(3));
                    break;
            }

            Assert.Equal(received.Count, feed.Progress(After(live)).Next.Position);
        }

        return received;
    }

    private static Session Open(params ClientSubscription[] all)
    {
        var session = new Session(new(Client, [.. all]), new(MqttRights.All, Client), After(0));
        session.Open(ushort.MaxValue, null);
        session.Follow(After(0));
        return session;
    }

    private static TopicPlace After(int number) => new(new(number, 1), $"{number}");

    private static PlacedMessage Message(int number, byte[]? payload = null) => new(
        new("a", payload, new Dictionary<string, string> { [MqttHeaders.Qos] = "2" }),
        After(number - 1), After(number));

    private static List<Outbound> Drain(Session session) =>
        [.. Enumerable.Range(0, 100).Select(_ => session.Next(Now)).OfType<Outbound>()];
}
