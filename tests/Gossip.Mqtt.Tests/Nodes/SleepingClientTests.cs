using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>Other clients' traffic neither delays nor evicts what waits for a session.</summary>
[Slow]
public sealed class SleepingClientTests
{
    private static readonly MqttOptions Small = Brokers.Defaults with { KeepBytes = 2 << 20 };

    private static readonly GossipRetentionOptions Quick = new()
    {
        Grace = TimeSpan.FromSeconds(1),
        SweepInterval = TimeSpan.FromMilliseconds(100),
    };

    [Fact]
    public async Task Commands_outlast_retention_and_a_restart_and_arrive_once_at_any_node()
    {
        await using var brokers = await Brokers.StartAsync(2, Small, Quick);
        await SleepAsync(brokers, "s");
        await brokers.PublishAsync(0, "s", "1");
        await brokers.PublishAsync(0, "s", "2");
        await brokers.PublishAsync(0, "s", "3");
        await EvictAsync(brokers, "s");
        await brokers.PublishAsync(0, "s", "still stored");
        await brokers.Cluster.WaitForConvergenceAsync();

        await ReceiveOneAsync(brokers, 1, "1");
        await RestartAsync(brokers, 0);
        await ReceiveOneAsync(brokers, 0, "2");
        var last = await brokers.ConnectAsync(1, "s");
        await brokers.PublishAsync(1, "s", "live");

        await last.ExpectTextsAsync("3", "still stored", "live");
        Assert.Equal(0, brokers[0].Status().SessionsOvertaken);
        Assert.Equal(0, brokers[1].Status().SessionsOvertaken);
    }

    [Fact]
    public async Task A_node_that_never_had_a_command_delivers_its_copy()
    {
        await using var brokers = await Brokers.StartAsync(2, Small, Quick);
        await SleepAsync(brokers, "s");
        var absent = brokers.Cluster[1].Node.Did;
        await brokers.CrashAsync(1);
        await Brokers.UntilAsync(
            () => Task.FromResult(brokers.Cluster[0].Node.Status().PeersConnected == 0));

        // Otherwise, retention keeps the command until that node has it.
        brokers.Cluster[0].Node.RemovePeer($"{absent}");
        var command = RawClient.Publish("s", "open");
        command.ResponseTopic = "answers";
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(command);
        await publisher.ExpectAsync<MqttPubAckPacket>();
        await EvictAsync(brokers, "s", nodes: 1);

        await brokers.Cluster[1].StartAsync();
        await brokers.HealAsync();
        await brokers.StartListenerAsync(1);
        var received = await (await brokers.ConnectAsync(1, "s")).ReceiveAsync();

        Assert.Equal(("open", "answers"), (RawClient.TextOf(received), received.ResponseTopic));
        Assert.Equal(0, brokers[1].Status().SessionsOvertaken);
    }

    [Fact]
    public async Task A_full_queue_is_counted_and_only_its_own_session_is_overtaken()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Small with { MaxQueueBytes = 1024 }, Quick);
        await SleepAsync(brokers, "s");
        await SleepAsync(brokers, "idle");
        await brokers.PublishAsync(0, "s", "fits");
        await brokers.PublishAsync(0, "s", new('x', 1024));
        await EvictAsync(brokers, "idle", nodes: 1);

        await brokers.ConnectAsync(0, "idle");
        Assert.Equal(0, brokers[0].Status().SessionsOvertaken);
        var resumed = await brokers.ConnectAsync(0, "s");
        await brokers.PublishAsync(0, "s", "live");

        await resumed.ExpectTextsAsync("fits", "live");
        Assert.Equal(1, brokers[0].Status().SessionsOvertaken);
        Assert.Equal(1, brokers[0].Status().OfflineQueuesFilled);
    }

    [Fact]
    public async Task What_retention_deleted_while_no_listener_ran_is_reported()
    {
        await using var brokers = await Brokers.StartAsync(1, Small with { KeepBytes = 1 }, Quick);
        await SleepAsync(brokers, "s");
        await brokers[0].DisposeAsync();
        var node = brokers.Cluster[0].Node;
        await node.PublishAsync("mqtt", "lost", MqttNames.ToPublishOptions("s"));
        await DeleteOldestAsync(node);
        await brokers.StartListenerAsync(0);

        await brokers.PublishAsync(0, "s", "next");
        await Brokers.UntilAsync(
            async () => await StoredAsync(brokers, "s") is { Messages.Count: 1 });

        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("next");
        Assert.Equal(1, brokers[0].Status().SessionsOvertaken);
    }

    [Fact]
    public async Task The_rest_of_a_full_queue_comes_from_the_topic_and_the_queue_is_then_deleted()
    {
        var options = Small with { MaxQueueBytes = 1024, Keep = TimeSpan.FromSeconds(1) };
        await using var brokers = await Brokers.StartAsync(1, options);
        await SleepAsync(brokers, "s");
        var texts = Enumerable.Range(0, 50).Select(n => $"{n}").ToList();
        await (await brokers.ConnectAsync(0, "p")).PublishAllAsync("s", texts);
        await Brokers.UntilAsync(async () => await StoredAsync(brokers, "s") is { IsFull: true });

        var resumed = await brokers.ConnectAsync(0, "s");
        await brokers.PublishAsync(0, "s", "live");

        await resumed.ExpectTextsAsync([.. texts, "live"]);
        await Brokers.UntilAsync(async () => await StoredAsync(brokers, "s") is null);
    }

    [Fact]
    public async Task A_queue_fits_only_its_own_filters_and_the_cursors_within_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var node = brokers.Cluster[0].Node;
        await (await brokers.ConnectAsync(0, "p")).PublishAllAsync("a", ["0", "1", "2", "3", "4"]);
        var all = await node.SubscribeAsync<byte[]>("mqtt", new() { StopAtEnd = true })
            .Select(message => new TopicPlace(message)).ToListAsync();
        var context = new ListenerContext(node, Brokers.Defaults, TimeProvider.System, null!);
        var topic = new ListenerTopic(context, await node.OpenLatestAsync("mqtt"), null!);
        var chooser = new QueueChooser(new(context, topic));
        var record = new SessionRecord(new("", "s"), 1, 1) { Subscriptions = [new("a", 1)] };
        var queue = (OfflineQueue.EmptyFor(At(1)) with { End = all[4].Cursor })
            .Add(CopyOf(2)).Add(CopyOf(4));

        Assert.Null(await FitAsync(At(0)));
        Assert.Equal(2, await FitAsync(At(1)));
        Assert.Equal(1, await FitAsync(At(2)));
        Assert.Equal(1, await FitAsync(At(3)));
        Assert.Null(await FitAsync(At(4)));
        Assert.Null(await FitAsync(At(1) with { Subscriptions = [new("a", 1), new("b", 1)] }));
        Assert.Throws<FormatException>(() => new Message<string>("") { Slot = "a.1.0" });

        SessionRecord At(int index) => record with { Cursor = all[index].Cursor };

        QueuedMessage CopyOf(int index) => QueuedMessage.Of(new(null!, all[index - 1], all[index]));

        async Task<int?> FitAsync(SessionRecord session) =>
            (await chooser.FitAsync(session, queue, default))?.Messages.Count;
    }

    [Fact]
    public async Task A_copy_of_a_late_retained_message_is_followed_by_the_current_value()
    {
        await using var brokers = await Brokers.StartAsync(1, Small with { KeepBytes = 1 });
        await SleepAsync(brokers, "s");
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt");
        var now = LatestWrite.VersionAt(TimeProvider.System.GetUtcNow());
        await values.WriteAsync([Write("new", now)]);
        await values.WriteAsync([Write("old", now - 1)]);
        await Brokers.UntilAsync(
            async () => await StoredAsync(brokers, "s") is { Messages.Count: 2 });

        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("new", "old", "new");

        static LatestWrite Write(string text, long version)
        {
            var message = OutgoingMessage.Of(text) with { Subject = "s" };
            return LatestWrite.Put("s", message) with { Version = version };
        }
    }

    [Fact]
    public async Task An_exchange_continues_with_a_copy_whose_original_is_deleted()
    {
        await using var brokers = await Brokers.StartAsync(1, Small, Quick);
        await SleepAsync(brokers, "s");
        await brokers.PublishAsync(0, "s", "1");
        await EvictAsync(brokers, "s", nodes: 1);
        var client = await brokers.ConnectAsync(0, "s");
        var first = await client.ExpectAsync<MqttPublishPacket>();
        await client.DisconnectAsync();

        var resumed = await brokers.ConnectAsync(0, "s");
        var again = await resumed.ReceiveAsync();
        await brokers.PublishAsync(0, "s", "live");

        Assert.Equal((first.PacketIdentifier, true), (again.PacketIdentifier, again.Dup));
        await resumed.ExpectTextsAsync("live");
    }

    [Fact]
    public async Task A_full_queue_is_stored_without_further_traffic()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxQueueBytes = 1024 });
        await SleepAsync(brokers, "s");
        await brokers.PublishAsync(0, "s", "fits");
        await brokers.PublishAsync(0, "s", new('x', 1024));

        await Brokers.UntilAsync(
            async () => await StoredAsync(brokers, "s") is { IsFull: true, Messages.Count: 1 });
    }

    [Fact]
    public async Task Of_two_queues_with_gaps_the_one_that_lacks_less_is_chosen()
    {
        await using var brokers = await Brokers.StartAsync(1, Small with { KeepBytes = 1 }, Quick);
        await SleepAsync(brokers, "s");
        await brokers.PublishAsync(0, "s", "1");
        await Brokers.UntilAsync(
            async () => await StoredAsync(brokers, "s") is { Messages.Count: 1 });
        await DeleteOldestAsync(brokers.Cluster[0].Node);
        var parts = brokers[0].Parts;
        var record = (await parts.Records.FindAsync(new("", "s"), default))!;
        var better = (await StoredAsync(brokers, "s"))! with { Missed = 50 };

        var (chosen, _) = await new QueueChooser(parts.Messages)
            .ChooseAsync(record, [better with { Missed = 51 }, better], default);

        Assert.Same(better, chosen);
    }

    private static async Task SleepAsync(Brokers brokers, string id)
    {
        await (await brokers.SubscriberAsync(0, id, id)).DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
    }

    private static async Task RestartAsync(Brokers brokers, int node)
    {
        await brokers.CrashAsync(node);
        await brokers.Cluster[node].StartAsync();
        await brokers.HealAsync();
        await brokers.StartListenerAsync(node);
    }

    /// <summary>Acknowledges one message, and leaves before the listener can send another.
    /// </summary>
    private static async Task ReceiveOneAsync(Brokers brokers, int node, string text)
    {
        var client = await brokers.ConnectAsync(node, "s", connect => connect.ReceiveMaximum = 1);
        var message = await client.ExpectAsync<MqttPublishPacket>();
        await client.SendAsync(
            new MqttPubAckPacket { PacketIdentifier = message.PacketIdentifier },
            new MqttDisconnectPacket());
        while (await client.ReadAsync() is not null)
        {
        }

        Assert.Equal(text, RawClient.TextOf(message));
        await brokers.Cluster.WaitForConvergenceAsync();
    }

    /// <summary>
    /// Publishes with QoS 0 until retention has deleted all earlier messages. It waits for a
    /// client's queue after each step, because the grace is too short for a busy machine.
    /// </summary>
    private static async Task EvictAsync(Brokers brokers, string id, int nodes = 2)
    {
        var publisher = await brokers.ConnectAsync(0, "noise");
        var noise = RawClient.Publish("noise", new('x', 200_000), qos: 0);
        for (var step = 0; step < 4; step++)
        {
            var before = (await StoredAsync(brokers, id))?.End;
            await publisher.SendAsync(Enumerable.Repeat(noise, 4));
            await publisher.PublishAsync("noise", "end of the step");
            await Brokers.UntilAsync(async () => (await StoredAsync(brokers, id))?.End != before);
        }

        for (var node = 0; node < nodes; node++)
        {
            await DeleteOldestAsync(brokers.Cluster[node].Node, bytesLeft: 2 << 20);
        }
    }

    private static async Task DeleteOldestAsync(GossipNode node, long bytesLeft = 0)
    {
        await (await node.OpenLatestAsync("mqtt")).SnapshotAsync();
        await Brokers.UntilAsync(async () =>
        {
            var bytes = 0L;
            await foreach (var message in
                node.SubscribeAsync<byte[]>("mqtt", new() { StopAtEnd = true }))
            {
                bytes += message.Value.Length;
            }

            return bytes <= bytesLeft;
        });
    }

    private static async Task<OfflineQueue?> StoredAsync(Brokers brokers, string id)
    {
        var clients = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        return await clients.GetAsync($"queue//{id}") is { } stored
            ? OfflineQueueFormat.TryDecode(stored.Value)
            : null;
    }
}
