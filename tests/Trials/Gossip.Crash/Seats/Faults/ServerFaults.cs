namespace Gossip.Crash;

/// <summary>The faults of the database server.</summary>
internal static class ServerFaults
{
    /// <summary>The server ends without a shutdown, and recovers.</summary>
    public static async Task RestartAsync(SeatStage stage, double secondsMin, double secondsMax)
    {
        var rig = stage.Rig;
        await rig.ServerTurn.WaitAsync(rig.Stop);
        try
        {
            using var period = rig.Timeline.Begin(Disturbance.ServerDown);
            await rig.Servers.Primary.KillAsync();

            // A cancellation must not leave the server stopped, because its disposal stops it too.
            await stage.PauseAsync(secondsMin, secondsMax)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await rig.Servers.Primary.StartAsync();
        }
        finally
        {
            rig.ServerTurn.Release();
        }

        foreach (var instance in stage.Fleet.Serving)
        {
            await rig.UntilAsync(
                () => HasRecoveredAsync(rig, instance), $"{instance} cannot publish");
        }
    }

    private static async Task<bool> HasRecoveredAsync(SeatRig rig, SeatInstance instance)
    {
        if (instance.IsDoomed || instance.IsFrozen)
        {
            return true;
        }

        var topic = SeatLayout.FirstTopicOf(instance.Service);
        var (number, began) = (rig.Ledger.NextNumber(), SeatClock.Now);
        if (await instance.CallAsync($"publish {topic} {number}") is null)
        {
            return false;
        }

        rig.Ledger.Owe(topic, number, began);
        return true;
    }
}
