using System.Diagnostics;

namespace Gossip.Tests.Releases;

/// <summary>Writes a hub and a site, and reads their data back.</summary>
internal static class HubScenario
{
    /// <summary>
    /// The nodes remember each other's addresses, and dial them in the tests. No test names this
    /// host.
    /// </summary>
    public const string Listen = "127.0.0.63:0";

    /// <param name="hub">The nodes to write.</param>
    /// <param name="dies">Whether the process is killed while MQTT clients are connected.</param>
    public static async Task WriteAsync(ReleaseHub hub, bool dies)
    {
        await AgesScenario.WriteAsync(hub);

        // Sessions, message ids and inbox records must still be recent when a test reads them.
        hub.Clock = new(TimeSpan.FromHours(-1));
        await FleetScenario.WriteAsync(hub);
        await SalesScenario.WriteAsync(hub);

        await using var node = await hub.StartAsync(hub.Options with
        {
            Retention = new() { Grace = TimeSpan.Zero, SweepInterval = TimeSpan.FromSeconds(0.1) },
        });
        await GroupsScenario.WriteAsync(node);
        await LatestScenario.WriteAsync(node);
        await DelayedScenario.WriteAsync(node);
        await using var listener = await ReleaseMqtt.StartAsync(node, hub.Clock);
        using var clients = new MqttScenario(node, listener);
        await clients.WriteAsync();
        if (dies)
        {
            Process.GetCurrentProcess().Kill();
        }
    }

    /// <summary>Continues to use each feature, and prints the result.</summary>
    public static async Task ReportAsync(ReleaseHub hub)
    {
        Print(ReleaseSales.Feature, await ReleaseSales.ContinueAsync(hub));
        Print(ReleaseMqtt.Feature, await ReleaseMqtt.ContinueAsync(hub));
        foreach (var (feature, continueAsync) in HubFeatures.All)
        {
            Print(feature, await continueAsync(hub));
        }
    }

    private static void Print(string feature, List<string> lines) =>
        lines.ForEach(line => Console.WriteLine($"{feature}: {line}"));
}
