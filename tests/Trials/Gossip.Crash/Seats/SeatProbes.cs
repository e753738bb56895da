namespace Gossip.Crash;

/// <summary>Asks both probes of each instance every second, and measures their answers.</summary>
internal sealed class SeatProbes(SeatRig rig)
{
    private static readonly SeatProbe[] Probes = Enum.GetValues<SeatProbe>();

    public async Task RunAsync(CancellationToken end)
    {
        // As on a platform, a probe is not repeated while it has not answered.
        Dictionary<(SeatInstance, SeatProbe), Task> running = [];
        for (; !end.IsCancellationRequested; await rig.PauseAsync(1))
        {
            var due = rig.Fleet.Running
                .Where(instance => instance is { IsListening: true, IsFrozen: false })
                .SelectMany(instance => Probes.Select(probe => (instance, probe)))
                .Where(key => running.GetValueOrDefault(key) is not { IsCompleted: false });
            foreach (var (instance, probe) in due)
            {
                running[(instance, probe)] = rig.GuardAsync(() => MeasureAsync(instance, probe));
            }
        }

        await Task.WhenAll(running.Values);
    }

    private async Task MeasureAsync(SeatInstance instance, SeatProbe probe)
    {
        var (began, phase) = (SeatClock.Now, instance.IsReady ? "" : "_starting");
        var hasPassed = await instance.ProbeAsync(probe);
        var took = SeatClock.Now - began;
        if (instance.Exit.IsCompleted || instance.Refusal is not null || WasHalted(instance, began))
        {
            rig.Checks.Excuse(SeatCheck.Probe);
            return;
        }

        if (probe == SeatProbe.Liveness)
        {
            instance.FailsLiveness = !hasPassed;
        }

        var name = $"{probe}".ToLowerInvariant();
        rig.Ledger.RecordMax($"probe_seconds_max_{name}{phase}", took.TotalSeconds);
        rig.Checks.Judge(
            SeatCheck.Probe, took <= (rig.Settings.ProbeTimeMax ?? TimeSpan.MaxValue),
            $"the {name} probe of {instance} took {took.TotalSeconds:F1} s from "
            + rig.Timeline.Describe(began));
    }

    private bool WasHalted(SeatInstance instance, TimeSpan since) => rig.Timeline.Since(since)
        .Any(period => period.Instance == instance && period.Kind != Disturbance.Starting);
}
