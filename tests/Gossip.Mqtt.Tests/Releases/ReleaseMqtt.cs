using System.Text;
using Gossip.Actors;
using Gossip.Mqtt;
using MQTTnet;
using MQTTnet.Packets;

namespace Gossip.Tests.Releases;

/// <summary>
/// Reconnects the MQTT clients of a hub fixture, and describes what they receive. The release
/// writer compiles this file too.
/// </summary>
internal static class ReleaseMqtt
{
    public const string Feature = "mqtt";

    /// <summary>It is part of the key of a session, and must be escaped there.</summary>
    public const string User = "plant/1";

    private const string End = "end";

    private static readonly MqttOptions Options = new()
    {
        Listen = ["127.0.0.1:0"],
        Authenticate = (client, _) => new(new MqttAccess(client.UserName ?? "")),
        StartTimeout = TimeSpan.Zero,
        ConnectTimeout = ReleaseHub.Patience,
        SharedAckTimeout = ReleaseHub.Patience,
        NodeTimeout = TimeSpan.FromSeconds(1),
    };

    public static Task<MqttListener> StartAsync(GossipNode node, TimeProvider time) =>
        MqttListener.StartAsync(node, Options, null, time);

    public static async Task<List<string>> ContinueAsync(ReleaseHub hub)
    {
        await using var node = await hub.StartAsync();
        await using var listener = await StartAsync(node, hub.Clock);
        var address = listener.Addresses[0];
        return
        [
            .. await ResumeMeterAsync(address),
            .. await ReadRetainedAsync(address),
            .. await ResumeAsync(address, "watcher", count: 2),
            .. await ResumeAsync(address, "worker", count: 1),
        ];
    }

    /// <summary>Resumes the sessions of a vacant and of a held seat on one instance.</summary>
    public static async Task<List<string>> ContinueServicesAsync(string database)
    {
        var services = await ReleaseServices.OpenAsync(database);
        await using var node = await services.StartAsync(ReleaseServices.Shop);
        await using var listener = await StartAsync(node, services.Clock);
        var address = listener.Addresses[0];
        return
        [
            .. await ResumeAsync(address, "of-vacant-seat", count: 2),
            .. await ResumeAsync(address, "of-held-seat", count: 2),
            .. await ReadRetainedAsync(address),
        ];
    }

    /// <summary>Describes the messages that were in flight or queued for the client.</summary>
    private static async Task<List<string>> ResumeMeterAsync(Uri address)
    {
        using var meter = await ReleaseMqttClient.ConnectAsync(
            address, "meter", options => options.WithCredentials(User, "password"));
        if (!meter.HasResumed)
        {
            return ["meter has no session"];
        }

        await meter.PublishAsync("alarms/own", "hidden by No Local");
        await meter.PublishAsync("sensors/end", End);
        var messages = await ReceiveUntilEndAsync(meter);
        return messages.ConvertAll(message => $"meter gets {message}");
    }

    private static async Task<List<string>> ReadRetainedAsync(Uri address)
    {
        using var reader = await ReleaseMqttClient.ConnectAsync(address, "new reader");
        await reader.SubscribeAsync("config/#");
        await reader.PublishAsync("config/end", End);
        var messages = await ReceiveUntilEndAsync(reader);
        return messages.ConvertAll(message => $"a new reader gets {message}");
    }

    /// <summary>Sorts the messages, because wills are published in no particular order.</summary>
    private static async Task<List<string>> ResumeAsync(Uri address, string id, int count)
    {
        using var client = await ReleaseMqttClient.ConnectAsync(address, id);
        if (!client.HasResumed)
        {
            return [$"{id} has no session"];
        }

        List<string> lines = [];
        while (lines.Count < count)
        {
            lines.Add($"{id} gets {Describe(await client.ReceiveAsync())}");
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private static async Task<List<string>> ReceiveUntilEndAsync(ReleaseMqttClient client)
    {
        List<string> lines = [];
        var message = await client.ReceiveAsync();
        while (message.ConvertPayloadToString() != End)
        {
            lines.Add(Describe(message));
            message = await client.ReceiveAsync();
        }

        return lines;
    }

    private static string Describe(MqttApplicationMessage message)
    {
        var properties = (message.UserProperties ?? [])
            .Select(property => $"{property.Name}:{property.ReadValueAsString()}");
        return $"{message.Topic} '{message.ConvertPayloadToString()}' "
            + $"qos={(int)message.QualityOfServiceLevel} retain={message.Retain} "
            + $"subscriptions={string.Join(',', message.SubscriptionIdentifiers ?? [])} "
            + $"expires={message.MessageExpiryInterval > 0} "
            + $"format={message.PayloadFormatIndicator} type={message.ContentType} "
            + $"response={message.ResponseTopic} "
            + $"correlation={Encoding.UTF8.GetString(message.CorrelationData ?? [])} "
            + $"properties={string.Join(',', properties)}";
    }
}
