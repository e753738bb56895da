using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// A persistent MQTT session that moves between two nodes. It subscribes only once, and must get
/// each later message in order.
/// </summary>
internal static class MovingMqttSession
{
    public const string Settings = """
        gossip.mqtt { listen = ["127.0.0.1:0"], start-timeout = 100 ms, connect-timeout = 2 m }
        """;

    private const string Subscriber = "meter";
    private const string Publisher = "control";
    private const string Name = "meters/1/commands";

    public static async Task BeginAsync(RunningBuild node)
    {
        // A node that cannot read the session's cursor would send this message.
        await PublishAsync(node, "before the subscription");
        using var client = await ReleaseMqttClient.ConnectAsync(node.Mqtt!, Subscriber);
        await client.SubscribeAsync("meters/+/commands");
        await DisconnectAsync(client, node);
    }

    /// <summary>
    /// Publishes two messages on one node, of which the first waits for the session and the second
    /// is live, and receives them on the other node.
    /// </summary>
    public static async Task MoveAsync(RunningBuild from, RunningBuild to, string label)
    {
        await PublishAsync(from, $"{label} queued");
        await to.ExpectEqualRoundAsync(from);

        using var client = await ReleaseMqttClient.ConnectAsync(to.Mqtt!, Subscriber);
        Assert.True(client.HasResumed);
        Assert.Equal($"{label} queued", await client.ReceiveTextAsync());
        await PublishAsync(from, $"{label} live");
        Assert.Equal($"{label} live", await client.ReceiveTextAsync());

        await DisconnectAsync(client, to);
        await from.ExpectEqualRoundAsync(to);
    }

    private static async Task PublishAsync(RunningBuild node, string text)
    {
        using var client = await ReleaseMqttClient.ConnectAsync(
            node.Mqtt!, Publisher, options => options.WithSessionExpiryInterval(0));
        await client.PublishAsync(Name, text);
        await client.DisconnectAsync();
    }

    /// <summary>A listener counts a connection until it has saved its session.</summary>
    private static async Task DisconnectAsync(ReleaseMqttClient client, RunningBuild node)
    {
        await client.DisconnectAsync();
        await node.UntilAsync(
            "no MQTT connection",
            async () => await node.MetricAsync("gossip_mqtt_connections") == 0);
    }
}
