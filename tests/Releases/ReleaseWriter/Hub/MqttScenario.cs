using Gossip.Actors;
using Gossip.Mqtt;
using MQTTnet;
using MQTTnet.Protocol;

namespace Gossip.Tests.Releases;

/// <summary>
/// Writes MQTT sessions, retained messages and wills. Some clients stay connected until this object
/// is disposed of, so that a killed node leaves their sessions open.
/// </summary>
internal sealed class MqttScenario(GossipNode node, MqttListener listener) : IDisposable
{
    private const MqttQualityOfServiceLevel Qos1 = ReleaseMqttClient.Qos1;
    private const MqttQualityOfServiceLevel Qos2 = MqttQualityOfServiceLevel.ExactlyOnce;
    private const uint SecondsPerMinute = 60;
    private const uint SecondsPerDay = 24 * 60 * SecondsPerMinute;

    private readonly List<ReleaseMqttClient> _clients = [];

    private string Topic => listener.Status().Topic;

    public async Task WriteAsync()
    {
        var publisher = await ConnectAsync("publisher");
        await WriteOfflineQueueAsync(publisher);
        await WriteRetainedAsync(publisher);
        await WriteSharedSubscriptionAsync(publisher);
        await WriteWillsAsync();
        await WriteMeterAsync(publisher);
    }

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    private static void Retain(MqttApplicationMessageBuilder message) => message.WithRetainFlag();

    private static void AddProperties(MqttApplicationMessageBuilder message) => message
        .WithPayloadFormatIndicator(MqttPayloadFormatIndicator.CharacterData)
        .WithContentType("text/plain")
        .WithResponseTopic("replies/1")
        .WithCorrelationData("request-17"u8.ToArray())
        .WithUserProperty("to", "Zoë"u8.ToArray().AsMemory())
        .WithUserProperty("to", "Ada"u8.ToArray().AsMemory())
        .WithMessageExpiryInterval(SecondsPerDay);

    /// <summary>The listener stores the queue when it stops.</summary>
    private async Task WriteOfflineQueueAsync(ReleaseMqttClient publisher)
    {
        var sleeper = await ConnectAsync("sleeper");
        await sleeper.SubscribeAsync("letters/#");
        await DisconnectAsync(sleeper.DisconnectAsync);
        await publisher.PublishAsync("letters/1", "in an offline queue", AddProperties);

        // The listener fills queues in the background. ReleaseQueueTests fails if it has not.
        await Task.Delay(TimeSpan.FromSeconds(5), TimeProvider.System);
    }

    private async Task WriteRetainedAsync(ReleaseMqttClient publisher)
    {
        await publisher.PublishAsync(
            "config/kept", "with properties", message => AddProperties(message.WithRetainFlag()));
        await publisher.PublishAsync("config/replaced", "original", Retain);
        await publisher.PublishAsync("config/cleared", "original", Retain);
        await (await node.OpenLatestAsync(Topic)).SnapshotAsync();
        await publisher.PublishAsync("config/replaced", "replacement", Retain);
        await publisher.PublishAsync("config/cleared", "", Retain);
    }

    private async Task WriteSharedSubscriptionAsync(ReleaseMqttClient publisher)
    {
        var worker = await ConnectAsync("worker");
        await worker.SubscribeAsync("$share/crew/tasks/#");
        await publisher.PublishAsync("tasks/1", "done");
        await worker.ReceiveAsync();
        var group = node.Groups.List().Single(group => group.Topic == Topic).Name;
        await node.Groups.WaitUntilIdleAsync(Topic, group);
        await DisconnectAsync(worker.DisconnectAsync);
        await ReleaseHub.UntilAsync(
            "the worker has left", () => node.Groups.Find(Topic, group)!.Workers.Count == 0);
        await publisher.PublishAsync("tasks/1", "queued");
    }

    /// <summary>One will waits for its delay, and the other belongs to a connected client.
    /// </summary>
    private async Task WriteWillsAsync()
    {
        var watcher = await ConnectAsync("watcher");
        await watcher.SubscribeAsync(new MqttClientSubscribeOptionsBuilder()
            .WithTopicFilter("status/+", Qos1, retainAsPublished: true));
        await DisconnectAsync(watcher.DisconnectAsync);

        var dropped = await ConnectAsync("dropped", options => options
            .WithWillTopic("status/dropped")
            .WithWillPayload("delayed will")
            .WithWillQualityOfServiceLevel(Qos1)
            .WithWillRetain()
            .WithWillContentType("text/plain")
            .WithWillMessageExpiryInterval(SecondsPerDay)
            .WithWillDelayInterval(30 * SecondsPerMinute));
        await DisconnectAsync(() => Task.Run(dropped.Dispose));

        await ConnectAsync("connected", options => options
            .WithSessionExpiryInterval(0)
            .WithWillTopic("status/connected")
            .WithWillPayload("immediate will")
            .WithWillQualityOfServiceLevel(Qos1));
    }

    /// <summary>The session has an acknowledged message, one in flight, and queued ones.</summary>
    private async Task WriteMeterAsync(ReleaseMqttClient publisher)
    {
        var meter = await ConnectMeterAsync();
        await meter.SubscribeAsync(new MqttClientSubscribeOptionsBuilder()
            .WithTopicFilter("sensors/#", Qos1, retainAsPublished: true)
            .WithSubscriptionIdentifier(7));
        await meter.SubscribeAsync(new MqttClientSubscribeOptionsBuilder()
            .WithTopicFilter("alarms/+", Qos2, noLocal: true));
        await publisher.PublishAsync("sensors/1", "acknowledged");
        await meter.ReceiveAsync();
        await DisconnectAsync(meter.DisconnectAsync);

        // With this limit, all messages after the first stay queued.
        var returned = await ConnectMeterAsync(receiveMaximum: 1);
        await publisher.PublishAsync("sensors/1", "in flight", AddProperties);
        await publisher.PublishAsync("sensors/v1.0/Hall 2/", "queued and retained", Retain);
        await publisher.PublishAsync($"sensors/{new string('x', 260)}", "with a long name");
        await publisher.PublishAsync("other/1", "not subscribed");
        await publisher.PublishAsync(
            "alarms/1", "queued with QoS 2", message => message.WithQualityOfServiceLevel(Qos2));
        await returned.ReceiveWithoutAcknowledgingAsync();
    }

    private Task<ReleaseMqttClient> ConnectMeterAsync(ushort receiveMaximum = 100) => ConnectAsync(
        "meter",
        options => options
            .WithCredentials(ReleaseMqtt.User, "password").WithReceiveMaximum(receiveMaximum));

    private async Task<ReleaseMqttClient> ConnectAsync(
        string id, Action<MqttClientOptionsBuilder>? change = null)
    {
        _clients.Add(await ReleaseMqttClient.ConnectAsync(listener.Addresses[0], id, change));
        return _clients[^1];
    }

    /// <summary>The listener counts a connection until it has saved its session.</summary>
    private async Task DisconnectAsync(Func<Task> disconnect)
    {
        var before = listener.Status().Connections;
        await disconnect();
        await ReleaseHub.UntilAsync(
            "the session is saved", () => listener.Status().Connections < before);
    }
}
