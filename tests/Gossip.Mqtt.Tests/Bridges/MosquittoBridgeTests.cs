using Gossip.Mqtt.Tests.Differential;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests.Bridges;

/// <summary>
/// A real Mosquitto with a bridge to two nodes. "a=1" is a retained message, and "a:1" is not.
/// </summary>
[Slow]
[Row("G37")]
public sealed class MosquittoBridgeTests
{
    private const string State = "$SYS/broker/connection/site/state";

    /// <summary>The cases mostly wait for the bridge to reconnect, so they run together.</summary>
    [ShellFact($"test -x {Mosquitto.Program}")]
    public Task A_bridge_carries_each_message_once_and_both_sides_end_with_the_newer_values() =>
        Task.WhenAll(
            RunAsync(0, "mqttv311"), RunAsync(1, "mqttv311"), RunAsync(2, "mqttv311"),
            RunAsync(1, "mqttv31"));

    private static async Task RunAsync(int qos, string version)
    {
        await using var brokers = await Brokers.StartAsync(2, BridgeTime.Stopped);
        using var cable = new Cable();
        using var mosquitto = await Mosquitto.StartAsync($"""
            connection site
            address {cable.Address}
            remote_clientid site
            bridge_protocol_version {version}
            restart_timeout 1
            topic # both {qos}
            topic $out/# out
            """);
        using var there = await Side.OpenAsync(mosquitto.Address);
        using var here = await Side.OpenAsync(brokers[0].Addresses[0]);
        var marks = 0;

        await there.PublishAsync("v/a", "1", qos, retain: true);
        await here.PublishAsync("v/b", "1", qos, retain: true);
        await PlugAsync(node: 0);
        Assert.Equal(["v/a=1", "v/b=1"], there.TakeReceived());

        // Mosquitto sends its value from its queue, and again among its retained messages.
        Assert.Equal(["v/b=1", "v/a=1"], here.TakeReceived().Distinct());
        Assert.Equal([$"{State}=1"], await here.ListRetainedAsync(State));

        foreach (var (side, name) in new[] { (there, "v/c"), (here, "v/d") })
        {
            await side.PublishAsync("event", "1", qos);
            await side.PublishAsync(name, "1", qos, retain: true);
            await side.PublishAsync($"{name}/gone", "1", qos, retain: true);
            await side.PublishAsync($"{name}/gone", "", qos, retain: true);
            await ExchangeMarksAsync();
            string[] expected = ["event:1", $"{name}=1", $"{name}/gone=1", $"{name}/gone="];
            Assert.Equal(expected, there.TakeReceived());
            Assert.Equal(expected, here.TakeReceived());
        }

        // Each side changes a value that the other one wrote, and the node deletes one.
        await there.PublishAsync("v/e", "1", qos, retain: true);
        await ExchangeMarksAsync();
        await CutAsync();
        await here.PublishAsync("v/a", "2", qos, retain: true);
        await there.PublishAsync("v/b", "2", qos, retain: true);
        await there.PublishAsync("v/e", "2", qos, retain: true);
        await here.PublishAsync("v/c", "", qos, retain: true);
        await here.PublishAsync("down", "1", qos);
        await there.PublishAsync("up", "1", qos);
        await brokers.Cluster.WaitForConvergenceAsync();
        await PlugAsync(node: 1);

        // With QoS 0, the listener cannot know so soon that the bridge has received v/b.
        string[] values = ["v/a=2", qos == 0 ? "v/b=1" : "v/b=2", "v/d=1", "v/e=2"];
        Assert.Equal(values, await here.ListRetainedAsync("v/#"));
        Assert.Equal(values, await there.ListRetainedAsync("v/#"));
        Assert.Equal(Math.Min(qos, 1), there.TakeReceived().Count(line => line == "down:1"));
        Assert.Equal(Math.Min(qos, 1), here.TakeReceived().Count(line => line == "up:1"));
        await ExchangeMarksAsync();
        Assert.Empty(here.TakeReceived());

        // With QoS 2, the correction of a value that has lost follows after a pause.
        Assert.Empty(there.TakeReceived().Except(qos == 2 ? ["v/a=2", "v/c="] : []));
        Assert.Empty(brokers[0].Status().Refusals.Concat(brokers[1].Status().Refusals));

        async Task PlugAsync(int node)
        {
            await cable.PlugAsync(brokers[node].Addresses[0]);

            // Only a retained mark waits for the connection. It follows the bridge's SUBSCRIBE.
            await there.ReachAsync(here, ++marks, qos, retain: true);

            // The second mark also follows the bridge's retained messages.
            await there.ReachAsync(here, ++marks, qos);
            brokers[node].EndReplay();
            await ExchangeMarksAsync();
        }

        async Task ExchangeMarksAsync()
        {
            await here.ReachAsync(there, ++marks, qos);
            await there.ReachAsync(here, ++marks, qos);
            await here.ReachAsync(there, ++marks, qos);
        }

        async Task CutAsync()
        {
            cable.Cut();
            await Brokers.UntilAsync(
                async () => await here.ListRetainedAsync(State) is [$"{State}=0"]);
            await brokers[0].WaitUntilBridgeIsGoneAsync();
        }
    }
}
