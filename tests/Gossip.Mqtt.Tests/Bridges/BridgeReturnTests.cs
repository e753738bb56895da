using System.Text;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Bridges;

[Slow]
public sealed class BridgeReturnTests
{
    [Theory]
    [InlineData(0, "2")]
    [InlineData(0, "")]
    [InlineData(1, "2")]
    [InlineData(1, "")]
    public async Task A_write_that_a_cut_has_swallowed_wins(int qos, string text)
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos) { Values = { ["x"] = "1" } };
        await bridge.ReturnAsync();

        await brokers.PublishAsync(0, "x", text, retain: true);
        await bridge.Client.ExpectAsync<MqttPublishPacket>();
        await bridge.PingAsync();
        await bridge.CutAsync();
        await bridge.ReturnAsync();

        await AssertBothHaveAsync(bridge, text);
    }

    [Theory]
    [InlineData("2", false)]
    [InlineData("", false)]
    [InlineData("", true)]
    public async Task A_connection_that_ends_early_confirms_nothing(string text, bool isSilent)
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos: 0) { Values = { ["x"] = "1" } };
        await bridge.ReturnAsync();
        await bridge.CutAsync();
        await brokers.PublishAsync(0, "x", text, retain: true);

        await bridge.ConnectAsync();
        if (isSilent)
        {
            bridge.Listener.EndReplay();
            await brokers.PublishAsync(0, "mark", "mark");
            await bridge.Client.ExpectTextsAsync("mark");
        }

        await bridge.CutAsync();
        await bridge.ReturnAsync();

        await AssertBothHaveAsync(bridge, text);
    }

    [Theory]
    [InlineData(MqttHeaders.Copied, "changed since")]
    [InlineData("other", "stored")]
    public async Task At_the_first_connection_only_a_copied_value_loses(string header, string kept)
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt");
        var headers = new Dictionary<string, string> { [header] = "true" };
        await values.PutAsync("x", "stored"u8.ToArray(), new() { Headers = headers });
        var bridge = new RawBridge(brokers, qos: 1) { Values = { ["x"] = "changed since" } };

        await bridge.ReturnAsync();

        await AssertBothHaveAsync(bridge, kept);
    }

    [Theory]
    [InlineData("1", false)]
    [InlineData("", false)]
    [InlineData("1", true)]
    public async Task A_change_at_the_bridge_replaces_what_it_had_received(string text, bool clean)
    {
        await using var brokers = await Brokers.StartAsync(2, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos: 1) { IsClean = clean };
        await bridge.ReturnAsync();
        await brokers.PublishAsync(0, "x", text, retain: true);
        await bridge.CatchUpAsync();
        await bridge.CutAsync();
        await brokers.Cluster.WaitForConvergenceAsync();

        bridge.Values["x"] = "2";
        await bridge.ReturnAsync(node: 1);

        await AssertBothHaveAsync(bridge, "2");
    }

    [Fact]
    public async Task A_copy_replaces_the_bridges_own_deletion()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos: 0);
        await bridge.ConnectAsync();
        await bridge.PublishAsync("x", "");
        await bridge.CutAsync();

        bridge.Values["x"] = "2";
        await bridge.ReturnAsync();

        await AssertBothHaveAsync(bridge, "2");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_new_value_wins_directly_after_a_copy_that_has_lost(int qos)
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos);
        await bridge.ConnectAsync();
        await brokers.PublishAsync(0, "x", "2", retain: true);

        await bridge.PublishAsync("x", "1");
        await bridge.PublishAsync("x", "1");
        Assert.Equal("2", await ReadAsync(bridge.Listener));
        await bridge.PublishAsync("x", "3");
        bridge.Listener.EndReplay();
        await bridge.CatchUpAsync();

        await AssertBothHaveAsync(bridge, "3");
    }

    [Fact]
    public async Task A_slow_replay_leaves_both_sides_with_the_newer_values()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = new RawBridge(brokers, qos: 1) { Values = { ["x"] = "1", ["y"] = "1" } };
        await bridge.ReturnAsync();
        await bridge.CutAsync();
        await brokers.PublishAsync(0, "x", "2", retain: true);
        bridge.Values["y"] = "2";

        await bridge.ConnectAsync();
        for (var i = 0; i < 2 * BridgeReplay.PatienceIntervals; i++)
        {
            await bridge.PublishAsync($"other/{i}", "1");
            bridge.Listener.PassIntervals(1);
        }

        // The listener's values no longer wait, so its old one crosses the bridge's newer one.
        await bridge.WaitForAsync("y", "1");
        await bridge.SendCopyAsync("x", "1");
        await bridge.SendCopyAsync("y", "2");
        await bridge.CatchUpAsync();

        await AssertBothHaveAsync(bridge, "2");
        await AssertBothHaveAsync(bridge, "2", name: "y");
    }

    [Fact]
    public async Task A_copy_leaves_the_properties_of_an_equal_value()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = await StartWithExpiringValueAsync(brokers, seconds: 3600);

        await bridge.ReturnAsync();

        var value = await (await brokers.SubscriberAsync(0, "reader", "x")).ReceiveAsync();
        Assert.Equal("text/plain", value.ContentType);
        Assert.InRange(value.MessageExpiryInterval, 1u, 3600u);
    }

    [Fact]
    public async Task A_copy_does_not_bring_an_expired_value_back()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var bridge = await StartWithExpiringValueAsync(brokers, seconds: 1);
        await Brokers.UntilAsync(async () => await ReadAsync(bridge.Listener) == "");

        await bridge.ReturnAsync();

        await AssertBothHaveAsync(bridge, "");
    }

    [Fact]
    public async Task Without_a_record_a_copy_loses_but_a_later_value_wins()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        await brokers.PublishAsync(0, "x", "2", retain: true);
        await brokers.PublishAsync(0, "y", "2", retain: true);
        var bridge = new RawBridge(brokers, qos: 0) { Values = { ["x"] = "1" } };

        await bridge.ReturnAsync();
        await bridge.PublishAsync("y", "3");

        await AssertBothHaveAsync(bridge, "2");
        await AssertBothHaveAsync(bridge, "3", name: "y");
    }

    [Fact]
    public async Task The_listeners_own_timer_ends_the_wait()
    {
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { BridgeInterval = TimeSpan.FromMilliseconds(10) });
        await brokers.PublishAsync(0, "x", "1", retain: true);
        var bridge = new RawBridge(brokers, qos: 0);

        await bridge.ConnectAsync();

        await bridge.WaitForAsync("x", "1");
    }

    [Theory]
    [InlineData(0, 30)]
    [InlineData(1, 2)]
    [InlineData(10, 20)]
    [InlineData(100, 30)]
    public void A_replay_ends_after_a_silence_or_without_new_names(int busyIntervals, int end)
    {
        var replay = new BridgeReplay();
        var intervals = 0;

        for (; !replay.IsOver; intervals++)
        {
            if (intervals < busyIntervals)
            {
                replay.NoteSubscribeOrPublish();
            }
            else
            {
                replay.EndInterval(isBusy: true);
            }

            replay.EndInterval(isBusy: false);
        }

        Assert.Equal(end, intervals);
    }

    [Fact]
    public void A_value_with_QoS_0_counts_as_received_after_three_keep_alives()
    {
        var progress = new BridgeProgress(TimeSpan.FromSeconds(60));
        var (first, second) = (new TopicPlace(default, "1"), new TopicPlace(default, "2"));

        progress.NoteSentWithQos0(TimeSpan.Zero);
        progress.Advance(first, TimeSpan.FromSeconds(1));
        progress.NoteSentWithQos0(TimeSpan.FromSeconds(100));
        progress.Advance(second, TimeSpan.FromSeconds(179));
        Assert.Null(progress.Received);
        progress.Advance(second, TimeSpan.FromSeconds(180));
        Assert.Same(first, progress.Received);
        progress.Advance(second, TimeSpan.FromSeconds(280));
        Assert.Same(second, progress.Received);
    }

    /// <summary>Returns a bridge that has received the value and has then been cut off.</summary>
    private static async Task<RawBridge> StartWithExpiringValueAsync(Brokers brokers, uint seconds)
    {
        var bridge = new RawBridge(brokers, qos: 1) { Values = { ["x"] = "1" } };
        await bridge.ReturnAsync();
        var packet = RawClient.Publish("x", "1");
        (packet.Retain, packet.ContentType) = (true, "text/plain");
        packet.MessageExpiryInterval = seconds;
        var publisher = await brokers.ConnectAsync(0, "publisher");
        await publisher.SendAsync(packet);
        await publisher.ExpectAsync<MqttPubAckPacket>();
        await bridge.CatchUpAsync();
        await bridge.CutAsync();
        return bridge;
    }

    private static async Task<string> ReadAsync(MqttListener listener, string name = "x") =>
        await listener.Parts.Topic.Values.GetAsync(name) is { } current
            ? Encoding.UTF8.GetString(current.Value.Span)
            : "";

    private static async Task AssertBothHaveAsync(RawBridge bridge, string text, string name = "x")
    {
        Assert.Equal(text, await ReadAsync(bridge.Listener, name));
        Assert.Equal(text, bridge.Values.GetValueOrDefault(name, ""));
    }
}
