using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Moves a connected MQTT client between a release and the current build.</summary>
[Slow]
public sealed class HandoverUpgradeTests : IDisposable
{
    private const string Settings =
        MovingMqttSession.Settings + "\ngossip.mqtt.handover-timeout = 1 m";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task Each_build_hands_over_a_session_with_its_message_in_flight(string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf("old"), hocon: Settings);
        using var current =
            await RunningBuild.StartAsync(Builds.Current, DataOf("current"), old, Settings);

        await ExpectHandoverAsync(from: old, to: current, client: "first");
        await ExpectHandoverAsync(from: current, to: old, client: "second");
    }

    private static async Task ExpectHandoverAsync(RunningBuild from, RunningBuild to, string client)
    {
        // A listener asks another one only after it has read its announcement.
        var attempt = 0;
        await to.UntilAsync(
            "a complete handover", () => TryHandOverAsync(from, to, $"{client}-{attempt++}"));
    }

    private static async Task<bool> TryHandOverAsync(
        RunningBuild from, RunningBuild to, string client)
    {
        const string Incomplete = "gossip_mqtt_handovers_incomplete_total";
        using var earlier = await ReleaseMqttClient.ConnectAsync(from.Mqtt!, client);
        await earlier.SubscribeAsync(client);
        await earlier.PublishAsync(client, "in flight");
        await earlier.ReceiveWithoutAcknowledgingAsync();
        await to.ExpectEqualRoundAsync(from);
        var incompleteBefore = await to.MetricAsync(Incomplete);

        using var later = await ReleaseMqttClient.ConnectAsync(to.Mqtt!, client);

        Assert.True(later.HasResumed);
        var message = await later.ReceiveAsync();
        Assert.Equal(client, message.Topic);

        // Without the earlier connection's last record, the message would be sent as a new one.
        return message.Dup && await to.MetricAsync(Incomplete) == incompleteBefore;
    }

    private string DataOf(string node) => Path.Combine(_directory.FullName, node);
}
