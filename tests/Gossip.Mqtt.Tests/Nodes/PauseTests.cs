using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// Node 0 finds that it was paused for the last hour, and that input has waited in its sockets.
/// Node 2 keeps it from catching up until that input is complete.
/// </summary>
[Row("G36")]
[Slow]
public sealed class PauseTests : IAsyncLifetime
{
    private static readonly TimeSpan Pause = TimeSpan.FromHours(1);

    private readonly ShiftedClock _clock = new() { Shift = -Pause };
    private Brokers _brokers = null!;
    private DateTimeOffset _pausedAt;

    public async Task InitializeAsync()
    {
        _brokers = await Brokers.StartAsync(3);
        await _brokers[0].DisposeAsync();
        await _brokers[2].DisposeAsync();
        await _brokers.Cluster.WaitForConvergenceAsync();
        var options = Brokers.Defaults with
        {
            FindLastPause = () => _clock.Skipped > TimeSpan.Zero ? new(_pausedAt, Pause) : null,
        };
        await _brokers.StartListenerAsync(0, options, _clock);
    }

    public async Task DisposeAsync() => await _brokers.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connect_that_has_waited_does_not_replace_a_later_connection(bool closes)
    {
        var live = await _brokers.SubscriberAsync(1, "device", "a");

        await WakeAsync(async () =>
        {
            var abandoned = await _brokers.OpenAsync(0);
            await abandoned.SendAsync(
                new MqttConnectPacket { ClientId = "device", CleanSession = true });
            if (closes)
            {
                abandoned.Dispose();
            }
        });

        await Brokers.UntilAsync(() => _brokers[0].Status().Refusals.ContainsKey("server-busy"));
        await _brokers.PublishAsync(0, "a", "still subscribed");
        await live.ExpectTextsAsync("still subscribed");
    }

    [Fact]
    public async Task A_client_that_has_ended_its_connection_elsewhere_resumes_at_once()
    {
        await (await _brokers.SubscriberAsync(1, "device", "a")).DisconnectAsync();
        var client = await _brokers.OpenAsync(0);

        await WakeAsync(() => client.SendAsync(new MqttConnectPacket { ClientId = "device" }));

        Assert.True((await client.ExpectAsync<MqttConnAckPacket>()).IsSessionPresent);
    }

    [Fact]
    public async Task An_operator_waits_until_the_node_has_caught_up()
    {
        await (await _brokers.SubscriberAsync(1, "device", "a")).DisconnectAsync();
        await Brokers.UntilAsync(() => _brokers[0].Status().Sessions == 1);
        Task deletion = Task.CompletedTask;

        await WakeAsync(() =>
        {
            deletion = _brokers[0].DeleteSessionAsync("device");
            Assert.Equal(1, _brokers[0].Parts.Pauses.Check()!.Waiters);
            return Task.CompletedTask;
        });

        await deletion;
    }

    [Fact]
    public async Task The_close_by_an_operator_keeps_the_packets_that_were_read()
    {
        var watcher = await _brokers.SubscriberAsync(1, "watcher", "a");
        var device = await _brokers.ConnectAsync(0, "device");
        var parts = _brokers[0].Parts;
        var control = parts.Clients.Find(new("", "device"))!.Control;

        await WakeAsync(async () =>
        {
            await device.SendAsync(RawClient.Publish("a", "last"));
            await Brokers.UntilAsync(() => parts.Pauses.Check()!.Waiters > 0);
            control.TakeOver(isByOperator: true);
            await Brokers.UntilAsync(() => control.CloseReason is not null);
        });

        await watcher.ExpectTextsAsync("last");
    }

    [Fact]
    public async Task A_retained_message_and_a_will_that_have_waited_lose_to_later_values()
    {
        var gone = await _brokers.ConnectAsync(0, "gone", connect =>
        {
            (connect.WillFlag, connect.WillRetain) = (true, true);
            (connect.WillTopic, connect.WillMessage) = ("status", [.. "offline"u8]);
        });
        await _brokers.PublishAsync(1, "value", "2", retain: true);
        await _brokers.PublishAsync(1, "status", "online", retain: true);

        await WakeAsync(async () =>
        {
            await gone.SendAsync(Retained("1"));
            gone.Dispose();
        });

        await Brokers.UntilAsync(() => _brokers[0].Status().WillsPublished == 1);
        await (await _brokers.SubscriberAsync(0, "one", "value")).ExpectTextsAsync("2");
        await (await _brokers.SubscriberAsync(0, "two", "status")).ExpectTextsAsync("online");
    }

    [Fact]
    public async Task A_client_that_has_stayed_is_served_as_usual()
    {
        var patient =
            await _brokers.ConnectAsync(0, "patient", connect => connect.KeepAlivePeriod = 600);
        await _brokers.PublishAsync(1, "value", "2", retain: true);

        await WakeAsync(() => patient.SendAsync(Retained("3")));

        await patient.ExpectAsync<MqttPubAckPacket>();
        await (await _brokers.SubscriberAsync(1, "reader", "value")).ExpectTextsAsync("3");
    }

    private static MqttPublishPacket Retained(string text)
    {
        var packet = RawClient.Publish("value", text);
        packet.Retain = true;
        return packet;
    }

    private async Task WakeAsync(Func<Task> sendInput)
    {
        await _brokers.AnnounceMuteListenerAsync(2);
        await Brokers.UntilAsync(() => _brokers[0].Parts.Roster.RecentlyConnected.Count == 2);
        _pausedAt = _clock.GetUtcNow();
        _clock.Skip(Pause);
        var pause = _brokers[0].Parts.Pauses.Check()!;
        await sendInput();
        await Brokers.UntilAsync(() => pause.Waiters > 0);
        await _brokers.AnnounceMuteListenerAsync(2, isServing: false);
    }
}
