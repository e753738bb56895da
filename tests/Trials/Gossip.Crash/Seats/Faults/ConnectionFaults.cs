namespace Gossip.Crash;

/// <summary>The faults of the connections to a managed database.</summary>
internal static class ConnectionFaults
{
    /// <summary>The open connections are silent for good, and new ones work at once.</summary>
    public static Task SilenceSocketsAsync(SeatStage stage) =>
        SilenceAsync(stage, () => Task.CompletedTask);

    /// <summary>New connections are silent too for a while, and stay so afterwards.</summary>
    public static Task SilenceServerAsync(SeatStage stage) =>
        SilenceAsync(stage, () => LastAsync(stage));

    /// <summary>
    /// The server refuses new connections with the error 53300. Meanwhile it ends every other open
    /// one, and an instance is replaced.
    /// </summary>
    public static Task FillServerAsync(SeatStage stage) =>
        SeatRecovery.FollowAsync(stage, async () =>
        {
            var server = stage.Rig.Servers.Primary;
            await server.QueryAsync($"ALTER ROLE {SeatServers.Role} CONNECTION LIMIT 0");
            await server.QueryAsync($"""
                SELECT count(pg_terminate_backend(pid)) FROM (
                    SELECT pid, row_number() OVER (ORDER BY pid) AS rank FROM pg_stat_activity
                    WHERE usename = '{SeatServers.Role}') AS sessions
                WHERE rank % 2 = {stage.Random.Next(2)}
                """);
            await stage.KillOneShopAsync();
            await LastAsync(stage);
            await server.QueryAsync($"ALTER ROLE {SeatServers.Role} CONNECTION LIMIT -1");
        });

    private static async Task SilenceAsync(SeatStage stage, Func<Task> meanwhile)
    {
        var proxy = stage.Rig.Servers.Proxy;
        IDisposable? silence = null;
        await SeatRecovery.FollowAsync(stage, async () =>
        {
            silence = proxy.Silence();
            await meanwhile();
            proxy.Admit();
        });

        // Closing the silent connections any earlier would do the instances' work for them.
        silence?.Dispose();
    }

    /// <summary>An outage ends either within the lease of a seat, or after it.</summary>
    private static Task LastAsync(SeatStage stage) =>
        stage.Toss() ? stage.PauseAsync(10, 20) : stage.PauseAsync(40, 45);
}
