namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Kills each node of a hub in turn with SIGKILL, while sites publish and further sites are added.
/// It fails unless the surviving node's consumer group handles every message.
/// </summary>
internal sealed class FleetFailover : ICase
{
    private const int DefaultSites = 50;
    private const int MessagesAtOnce = 10;

    public async Task RunAsync(Settings settings, Report report)
    {
        var sites = Math.Max(3, settings.Count ?? DefaultSites);
        await using var fleet = new RunningFleet(settings);
        await fleet.StartHubAsync(nodes: 2);
        await GrowAsync(fleet, sites / 3);

        var withoutSecond = await KillWhileAddingAsync(fleet, victim: 1, sites * 2 / 3);
        await GrowAsync(fleet, sites * 2 / 3);
        await fleet.RestartHubAsync(1);

        var withoutOwner = await KillWhileAddingAsync(fleet, victim: 0, sites);
        await fleet.RestartHubAsync(0);
        await GrowAsync(fleet, sites);
        report.Add(new()
        {
            ["case"] = "fleet-failover",
            ["sites"] = sites,
            ["handled"] = fleet.Published,
            ["duplicates"] = fleet.ReadHandled().Length - fleet.Published,
            ["second_killed_seconds"] = Math.Round(withoutSecond.TotalSeconds, 1),
            ["owner_killed_seconds"] = Math.Round(withoutOwner.TotalSeconds, 1),
        });
    }

    private static async Task GrowAsync(RunningFleet fleet, int sites)
    {
        await fleet.AddSitesAsync(sites);
        await fleet.StartSitesAsync();
        await fleet.PublishAtEachSiteAsync(MessagesAtOnce);
        await fleet.WaitUntilHandledAsync();
    }

    /// <summary>Returns the time from the kill until all messages are handled.</summary>
    private static async Task<TimeSpan> KillWhileAddingAsync(
        RunningFleet fleet, int victim, int sites)
    {
        await Task.WhenAll(fleet.Hubs.Select(fleet.WaitUntilInSyncAsync));
        await fleet.PublishAtEachSiteAsync(MessagesAtOnce);
        var adding = fleet.AddSitesAsync(sites);
        await fleet.PublishAtEachSiteAsync(1);
        await fleet.Hubs[victim].KillAsync();
        var killed = TimeProvider.System.GetTimestamp();

        // The call fails if the owner was killed during it. The next one completes it.
        await adding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await fleet.PublishAtEachSiteAsync(MessagesAtOnce);
        await fleet.WaitUntilHandledAsync();
        return TimeProvider.System.GetElapsedTime(killed);
    }
}
