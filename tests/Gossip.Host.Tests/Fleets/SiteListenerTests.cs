using Gossip.Mqtt;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Fleets;

/// <summary>An MQTT listener at a site.</summary>
[Row("G29")]
[Slow]
public sealed class SiteListenerTests
{
    [Fact]
    public async Task A_lone_site_waits_for_no_peer_and_lists_its_sessions_only_on_request()
    {
        await using var cluster = new Cluster(onDisk: false);
        var oslo = await cluster.EnrolAsync("oslo", await cluster.StartHubAsync());
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        var options = new MqttOptions
        {
            Listen = ["127.0.0.1:0"],
            StartTimeout = 2 * GossipProcess.Deadline,
        };

        await using var listener =
            await MqttListener.StartAsync(oslo, options, cancellationToken: deadline.Token);

        await using var site = await ServedNode.StartAsync(oslo);
        Assert.DoesNotContain("mqtt.clients", await site.WaitForOutputAsync("topics", "^mqtt "));
        await site.WaitForOutputAsync("topics --all", @"^mqtt\.clients ");
    }
}
