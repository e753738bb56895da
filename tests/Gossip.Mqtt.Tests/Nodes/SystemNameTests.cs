using Gossip.Actors;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class SystemNameTests
{
    private const string Version = "$SYS/broker/version";
    private const string Connected = "$SYS/broker/clients/connected";

    private static readonly MqttOptions Quick =
        Brokers.Defaults with { FigureInterval = TimeSpan.FromMilliseconds(20) };

    [Fact]
    public async Task A_new_subscription_gets_the_figures_of_its_node_as_retained_messages()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.ConnectAsync(1, "elsewhere");
        var away = await brokers.ConnectAsync(0, "away");
        await away.PublishAsync("kept", "1", retain: true);
        await away.PublishAsync("gone", "1", retain: true);
        await away.PublishAsync("gone", "", retain: true);
        var client = await brokers.ConnectAsync(0, "c");
        await away.DisconnectAsync();
        await Brokers.UntilAsync(() => IsOne("/disconnected") && IsOne("retained messages/count"));

        await client.SubscribeAsync("$SYS/#");
        Dictionary<string, string> values = [];
        while (values.Count < 16)
        {
            var message = await client.ReceiveAsync();
            Assert.True(message.Retain);
            values.Add(message.Topic["$SYS/broker/".Length..], RawClient.TextOf(message));
        }

        Assert.Matches(@"^gossip version \d+\.\d+\.\d+$", values["version"]);
        Assert.Matches(@"^\d+ seconds$", values["uptime"]);
        string[] clients = ["connected", "active", "disconnected", "inactive", "total", "maximum"];
        Assert.Equal("111122", string.Concat(clients.Select(name => values[$"clients/{name}"])));
        Assert.Equal("3", values["publish/messages/received"]);
        Assert.Matches("^[56]$", values["messages/sent"]); // with or without the SUBACK

        bool IsOne(string ending) => brokers[0].Parts.Figures.Read()
            .Single(figure => figure.Name.EndsWith(ending, StringComparison.Ordinal))
            .Payload.Span.SequenceEqual("1"u8);
    }

    [Fact]
    public async Task Only_changed_and_permitted_figures_follow_and_a_wildcard_gets_none()
    {
        await using var brokers = await Brokers.StartAsync(1, Quick with
        {
            Authenticate = (_, _) => new(new MqttAccess("ann")
            {
                Subscribe = new() { Allow = [Version, Connected, "end"] },
            }),
        });
        var all = await brokers.SubscriberAsync(0, "all", "#");
        var client = await brokers.SubscriberAsync(0, "c", "$SYS/#");
        Assert.Equal(Version, (await client.ReceiveAsync()).Topic);
        await client.ExpectTextsAsync("2");

        var third = await brokers.ConnectAsync(0, "third");
        var change = await client.ReceiveAsync();

        Assert.Equal(
            (Connected, "3", false), (change.Topic, RawClient.TextOf(change), change.Retain));
        await third.PublishAsync("end", "end");
        await all.ExpectTextsAsync("end");
    }

    [Fact]
    public async Task A_session_that_resumes_at_another_node_gets_the_figures_there()
    {
        await using var brokers = await Brokers.StartAsync(2, Quick);
        var first = await brokers.SubscriberAsync(0, "c", Connected);
        await first.ExpectTextsAsync("1");
        await first.DisconnectAsync();
        await brokers.ConnectAsync(1, "other");

        var second = await brokers.ConnectAsync(1, "c");
        await second.ExpectTextsAsync("2");
        await brokers.ConnectAsync(1, "third");
        await second.ExpectTextsAsync("3");
    }

    [Fact]
    public async Task A_message_or_a_will_of_a_client_is_dropped_and_the_client_stays()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "$SYS/own/#");
        await watcher.SubscribeAsync("$SYSTEM");
        var old = await brokers.ConnectAsync(0, "old", SetWill, isVersion5: false);
        var current = await brokers.ConnectAsync(0, "current", SetWill);

        await old.PublishAsync("$SYS/own/a", "dropped", retain: true);
        Assert.Equal(0x87, await current.PublishAsync("$SYS/own/a", "dropped"));
        old.Dispose();
        await Brokers.UntilAsync(() => brokers[0].Status().Connections == 2);
        await current.PublishAsync("$SYSTEM", "end");

        await watcher.ExpectTextsAsync("end");
        Assert.Equal(4, brokers[0].Status().Refusals["not-authorized"]);

        static void SetWill(MqttConnectPacket connect) =>
            (connect.WillFlag, connect.WillTopic, connect.WillMessage) = (true, "$SYS/own/w", [1]);
    }

    [Fact]
    public async Task A_stored_message_neither_hides_nor_repeats_a_figure()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt");
        var forged = OutgoingMessage.Of("forged") with { Subject = MqttNames.ToSubject(Version) };
        await StoreAsync();
        var client = await brokers.ConnectAsync(0, "c");
        await client.SubscribeAsync("end");
        await client.SubscribeAsync(Version);
        Assert.StartsWith(
            "gossip", RawClient.TextOf(await client.ReceiveAsync()), StringComparison.Ordinal);

        await StoreAsync();
        await brokers.PublishAsync(0, "end", "end");

        await client.ExpectTextsAsync("end");

        Task StoreAsync() => values.WriteAsync([LatestWrite.Put(Version, forged)]);
    }

    [Fact]
    public async Task The_status_counts_the_bytes_of_all_packets()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.ConnectAsync(0, "c", isVersion5: false);
        await client.SubscribeAsync("a", qos: 0);
        await client.SendAsync(RawClient.Publish("a", "12345", qos: 0));
        await client.ExpectTextsAsync("12345");
        await client.DisconnectAsync();

        var status = brokers[0].Status();
        Assert.Equal((15 + 8 + 10 + 2, 4 + 5 + 10), (status.BytesReceived, status.BytesSent));
    }
}
