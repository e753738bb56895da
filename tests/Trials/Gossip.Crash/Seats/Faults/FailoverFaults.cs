using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>The faults that promote the standby of a managed database.</summary>
internal static class FailoverFaults
{
    /// <summary>The primary crashes while its standby is synchronous, so no commit is lost.
    /// </summary>
    public static Task FailOverAsync(SeatStage stage) => PerformAsync(stage, async primary =>
    {
        await primary.ConfigureAsync("synchronous_standby_names", "*");
        await UntilAsync(stage.Rig, primary, "sync_state = 'sync' FROM pg_stat_replication");
        await stage.PauseAsync(2, 4);
        await AwaitReplayAsync(stage.Rig);
        await primary.KillAsync();
        await stage.PauseAsync(0, 8);
    });

    /// <summary>The standby is cut off for some seconds, and then the primary crashes.</summary>
    public static Task LoseCommitsAsync(SeatStage stage) => PerformAsync(stage, async primary =>
    {
        var (rig, standby) = (stage.Rig, stage.Rig.Servers.Standby);
        using (rig.Timeline.Begin(Disturbance.LostInFailover))
        {
            await AwaitReplayAsync(rig);
            await standby.ConfigureAsync("primary_conninfo", "");
            await UntilAsync(rig, standby, "NOT EXISTS (SELECT FROM pg_stat_wal_receiver)");
            await stage.PauseAsync(1, 6);
            await primary.KillAsync();
        }

        await stage.PauseAsync(0, 8);
    });

    /// <summary>The former primary keeps its connections, and refuses their writes.</summary>
    public static Task TurnReadOnlyAsync(SeatStage stage) => PerformAsync(stage, async primary =>
    {
        await primary.ConfigureAsync("default_transaction_read_only", "on");

        // The sessions get the setting a moment later, and their running transactions still write.
        await stage.Rig.PauseAsync(1);
        var now = await primary.QueryAsync("SELECT now()::text");
        await UntilAsync(stage.Rig, primary, $"""
            NOT EXISTS (SELECT FROM pg_stat_activity
                WHERE usename = '{SeatServers.Role}' AND xact_start < '{now}')
            """);
        await AwaitReplayAsync(stage.Rig);
    });

    private static async Task PerformAsync(SeatStage stage, Func<PostgresServer, Task> retireAsync)
    {
        var (servers, former) = (stage.Rig.Servers, stage.Rig.Servers.Primary);

        // A real standby has run for longer than the lease, so its start gives the seats no grace.
        await UntilAsync(
            stage.Rig, servers.Standby, "now() - pg_postmaster_start_time() > interval '30 s'");
        await SeatRecovery.FollowAsync(stage, async () =>
        {
            await retireAsync(former);
            await servers.PromoteAsync();
        });
        await servers.ReplaceAsync(former);
    }

    /// <summary>Waits until the standby has all that the primary had flushed at the call.</summary>
    private static async Task AwaitReplayAsync(SeatRig rig)
    {
        var position = await rig.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
        await UntilAsync(rig, rig.Servers.Standby, $"pg_last_wal_replay_lsn() >= '{position}'");
    }

    private static Task UntilAsync(SeatRig rig, PostgresServer server, string condition) =>
        rig.UntilAsync(
            async () => await server.QueryAsync($"SELECT {condition}") is true,
            $"a server does not meet the condition {condition}");
}
