namespace Gossip.Crash;

/// <summary>
/// Restarts each instance that ends or fails its liveness probe, as a platform does while nobody is
/// watching. It claims no instances, so no other fault may run meanwhile.
/// </summary>
internal sealed class SeatOrchestrator(SeatRig rig)
{
    public async Task SuperviseAsync(Func<Task> work)
    {
        using var end = new CancellationTokenSource();
        rig.Fleet.SupervisedSince = SeatClock.Now;
        var keeping = Task.WhenAll(rig.Fleet.Running.Select(
            instance => rig.GuardAsync(() => KeepRunningAsync(instance, end.Token))));
        try
        {
            await work();
        }
        finally
        {
            rig.Fleet.SupervisedSince = null;
            await end.CancelAsync();
        }

        await keeping;
    }

    private async Task KeepRunningAsync(SeatInstance instance, CancellationToken end)
    {
        for (; !end.IsCancellationRequested || instance.IsDoomed; await rig.PauseAsync(0.2))
        {
            if (instance.Exit.IsCompleted)
            {
                JudgeExit(instance, await instance.Exit);
                await rig.PauseAsync(1);
                instance = rig.Fleet.Launch(instance.Service);
                rig.Fleet.Release(instance);
            }
            else if (instance.FailsLiveness)
            {
                rig.Note($"{instance} has failed its liveness probe, and is killed");
                rig.Ledger.Count("restarts_after_liveness");
                await instance.KillAsync();
            }
        }
    }

    /// <summary>An instance may end without its seat, or refuse a server that cannot serve.
    /// </summary>
    private void JudgeExit(SeatInstance instance, int code)
    {
        var exit = $"{instance} has ended with code {code}";
        if (instance.HasLostSeat)
        {
            rig.Note($"{exit}, because it has lost its seat");
            rig.Ledger.Count("restarts_after_lost_seat");
            rig.Checks.Judge(SeatCheck.Exit, code == 1, $"{exit}, not 1");
        }
        else if (instance.Refusal is { } refusal)
        {
            var note = $"{instance} has refused to start: {refusal}";
            rig.Note(note);
            rig.Ledger.Count("restarts_after_refusal");
            rig.Checks.Judge(
                SeatCheck.Exit, rig.Timeline.Had(Disturbance.ServerDown, instance.StartedAt), note);
        }
        else if (!instance.IsDoomed)
        {
            rig.Checks.Fail(SeatCheck.Exception, $"{exit} during its start, without a refusal");
        }
    }
}
