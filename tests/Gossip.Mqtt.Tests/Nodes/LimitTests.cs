using System.Collections.Concurrent;
using System.Net.Sockets;
using Gossip.Tests;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class LimitTests
{
    [Fact]
    public async Task Stalled_clients_share_a_memory_limit_that_disconnects_only_the_largest()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxStalledBytes = 150_000 });
        var large = await brokers.SubscriberAsync(0, "large", "b");
        var first = await brokers.SubscriberAsync(0, "first", "a");
        var second = await brokers.SubscriberAsync(0, "second", "a");
        var text = new string('x', 100_000);

        // Two clients hold the first message, but it counts once.
        await brokers.PublishAsync(0, "a", text);
        await brokers.PublishAsync(0, "b", text + text);

        await large.ExpectAsync<MqttPublishPacket>();
        await large.ExpectDisconnectAsync(0x97);
        Assert.Equal(1, brokers[0].Status().Refusals["quota-exceeded"]);
        await first.ExpectTextsAsync(text);
        await second.ExpectTextsAsync(text);
        await (await brokers.ConnectAsync(0, "large")).ExpectTextsAsync(text + text);
    }

    [Fact]
    public async Task Stalled_subscribers_delay_nobody_and_later_get_everything_in_order()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var neverAcknowledges = await brokers.SubscriberAsync(0, "1", "a");
        var neverReads = await brokers.SubscriberAsync(0, "0", "a", qos: 0);
        var healthy = await brokers.SubscriberAsync(0, "healthy", "a");
        var texts = Enumerable.Range(0, 3000).Select(n => $"{n,8000}").ToList();

        var publisher = await brokers.ConnectAsync(0, "p");
        await Task.WhenAll(publisher.PublishAllAsync("a", texts), healthy.ExpectTextsAsync(texts));

        Assert.NotEqual(0, brokers[0].Status().QueueOverflows);
        await neverAcknowledges.ExpectTextsAsync(texts);
        await neverReads.ExpectTextsAsync(texts);
    }

    [Fact]
    public async Task A_bad_packet_closes_only_its_own_connection()
    {
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { MaxPayloadBytes = 4, MaxNameBytes = 2 });
        var bystander = await brokers.SubscriberAsync(0, "bystander", "#");
        (string Hex, int Reason)[] packets =
        [
            ("30040001FF00", 0x81), ("82FFFFFF7F", 0x95),
            ("300400012300", 0x90), ("3003000000", 0x90), ("300700016103230000", 0x94),
            ("3006000003230001", 0x82),
        ];

        foreach (var (hex, reason) in packets)
        {
            using var client = await brokers.ConnectAsync(0, "bad");
            await client.SendBytesAsync(Convert.FromHexString(hex));
            await client.ExpectDisconnectAsync(reason);
        }

        await brokers.PublishAsync(0, "ok", "fine");
        await bystander.ExpectTextsAsync("fine");
        Assert.Equal(packets.Length, brokers[0].Status().Refusals.Values.Sum());
    }

    [Fact]
    public async Task A_flood_of_silent_connections_does_not_keep_a_client_out()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxConnections = 2 });
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        for (var i = 0; i < 264; i++)
        {
            await brokers.OpenAsync(0);
        }

        await Brokers.UntilAsync(() =>
            brokers[0].Status().Refusals.GetValueOrDefault("connection-rate-exceeded") == 200);
        await brokers.PublishAsync(0, "a", "through");
        await subscriber.ExpectTextsAsync("through");
    }

    [Fact]
    public async Task A_name_that_connects_with_ever_new_ids_locks_out_only_its_own_new_ids()
    {
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            MaxRecordBytes = 20_000,
            Authenticate = (client, _) =>
                ValueTask.FromResult<MqttAccess?>(new(client.ClientId.Split('-')[0])),
        });
        await (await brokers.SubscriberAsync(0, "flood-known", "a")).DisconnectAsync();
        (await brokers.ConnectAsync(0, "flood-device", AddDelayedWill)).Dispose();
        var (ids, sessions) = (0, 2);
        await Brokers.UntilAsync(async () =>
        {
            if (ids % 10 == 9)
            {
                // The quota follows the records with a delay, as the number of sessions does.
                await brokers.ConnectAsync(0, $"mark-{++sessions}");
                await Brokers.UntilAsync(() => brokers[0].Status().Sessions == sessions);
            }

            using var client = await brokers.ConnectAsync(
                0, $"flood-{++ids}", connect => connect.SessionExpiryInterval = 0);
            return client.ConnAck.ReasonCode == MqttConnectReasonCode.QuotaExceeded;
        });

        Assert.InRange(ids, 10, int.MaxValue);
        await brokers.SubscriberAsync(0, "other", "a");
        var known = await brokers.ConnectAsync(0, "flood-known");
        Assert.True(known.ConnAck.IsSessionPresent);
        Assert.Equal(1, await known.SubscribeAsync("a"));
        Assert.Equal(0x97, await known.SubscribeAsync("b"));
        var withLargeWill = await brokers.ConnectAsync(0, "flood-known", connect =>
        {
            connect.WillFlag = true;
            connect.WillTopic = "status";
            connect.WillMessage = new byte[2000];
        });
        Assert.Equal(MqttConnectReasonCode.QuotaExceeded, withLargeWill.ConnAck.ReasonCode);
        var withNewWill = await brokers.ConnectAsync(0, "flood-known", AddDelayedWill);
        Assert.Equal(MqttConnectReasonCode.QuotaExceeded, withNewWill.ConnAck.ReasonCode);
        var withSameWill = await brokers.ConnectAsync(0, "flood-device", AddDelayedWill);
        Assert.True(withSameWill.ConnAck.IsSessionPresent);

        static void AddDelayedWill(MqttConnectPacket connect)
        {
            connect.WillFlag = true;
            connect.WillTopic = "status";
            connect.WillDelayInterval = 3000;
        }
    }

    [Fact]
    public async Task A_client_that_keeps_sending_but_reads_no_answers_is_disconnected()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var bystander = await brokers.SubscriberAsync(0, "bystander", "a");
        var client = await brokers.ConnectAsync(0, "deaf");
        var pings = Convert.FromHexString(string.Concat(Enumerable.Repeat("C000", 32 * 1024)));

        try
        {
            // These 128 MiB are far more than the buffers of both sockets hold.
            for (var i = 0; i < 2048 && brokers[0].Status().Refusals.Count == 0; i++)
            {
                // A full socket accepts more only after the listener has answered a million pings.
                await client.SendBytesAsync(pings).WaitAsync(5 * Brokers.Patience);
            }
        }
        catch (IOException)
        {
            // The listener closed the connection during a write.
        }

        Assert.Equal(1, brokers[0].Status().Refusals["quota-exceeded"]);
        await brokers.PublishAsync(0, "a", "fine");
        await bystander.ExpectTextsAsync("fine");
    }

    [Fact]
    public async Task A_connection_without_connect_is_closed()
    {
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { ConnectTimeout = TimeSpan.FromMilliseconds(100) });

        try
        {
            Assert.Null(await (await brokers.OpenAsync(0)).ReadAsync());
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The listener closed the connection before the client saw it open.
        }

        Assert.Equal(1, brokers[0].Status().Refusals["connect-timeout"]);
    }

    [Fact]
    public async Task A_connect_timeout_that_comes_too_late_does_not_close_an_accepted_client()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var time = new LateTimers(Brokers.Defaults.ConnectTimeout);
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0, time: time);
        var client = await brokers.SubscriberAsync(0, "c", "a");

        Assert.NotEmpty(time.Callbacks);
        Array.ForEach([.. time.Callbacks], callback => callback());

        await brokers.PublishAsync(0, "a", "still connected");
        await client.ExpectTextsAsync("still connected");
        Assert.Empty(brokers[0].Status().Refusals);
    }

    [Fact]
    public async Task Limits_are_announced_and_refuse_only_what_exceeds_them()
    {
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            MaxConnections = 1,
            MaxSubscriptions = 2,
            MaxSharedSubscriptions = 1,
            MaxKeepAlive = TimeSpan.FromSeconds(60),
            MaxSessionExpiry = TimeSpan.FromSeconds(90),
        });
        var client = await brokers.SubscriberAsync(0, "c", "$share/1/a");

        Assert.True(client.ConnAck is { ServerKeepAlive: 60, SessionExpiryInterval: 90 });
        Assert.Equal(0x97, await client.SubscribeAsync("$share/2/a"));
        Assert.Equal(1, await client.SubscribeAsync("a"));
        Assert.Equal(0x97, await client.SubscribeAsync("b"));
        Assert.Equal(0, await client.SubscribeAsync("a", qos: 0));
        var surplus = await brokers.ConnectAsync(0, "surplus");
        Assert.Equal(MqttConnectReasonCode.QuotaExceeded, surplus.ConnAck.ReasonCode);
        Assert.Single(brokers[0].Status().Problems);
        Assert.True((await brokers.ConnectAsync(0, "c")).ConnAck.IsSessionPresent);
    }

    [Fact]
    public async Task A_message_that_is_too_large_for_a_client_does_not_block_the_next()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var small = await brokers.ConnectAsync(0, "small", Restrict);
        await small.SubscribeAsync("a");

        await brokers.PublishAsync(0, "a", new string('x', 256 * 1024));
        await brokers.PublishAsync(0, "a", "fits");

        await small.ExpectTextsAsync("fits");

        static void Restrict(MqttConnectPacket connect)
        {
            connect.MaximumPacketSize = 64;
            connect.ReceiveMaximum = 1;
        }
    }

    /// <summary>
    /// Collects the callbacks of the timers with one due time. A real callback can also run after
    /// its timer has been disposed of.
    /// </summary>
    private sealed class LateTimers(TimeSpan due) : TimeProvider
    {
        public ConcurrentQueue<Action> Callbacks { get; } = new();

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == due)
            {
                Callbacks.Enqueue(() => callback(state));
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
