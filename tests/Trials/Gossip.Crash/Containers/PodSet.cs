using System.Collections.Immutable;
using static Gossip.Crash.ContainerTrialException;

namespace Gossip.Crash;

/// <summary>Starts, probes and ends the pods of a workload, as Kubernetes would.</summary>
internal sealed class PodSet(ContainerRig rig, Workload workload, ContainerLedger ledger)
{
    private readonly Manifest _manifest = workload.Manifest;
    private ImmutableList<Pod> _pods = [];
    private int _created;

    public ImmutableList<Pod> All => _pods;

    public ContainerReport Report { get; } = new(workload.Name);

    public Pod[] ListServing() => [.. _pods.Where(pod => pod.IsServing)];

    /// <summary>A StatefulSet gives a new pod the name of the former one, and so its volumes.
    /// </summary>
    public Task AddAsync(Pod? former = null)
    {
        var name = _manifest.IsStateful && former is not null
            ? former.Name
            : $"{_manifest.Metadata.Name}-{Interlocked.Increment(ref _created) - 1}";
        return AddPodAsync(new(rig, workload, name));
    }

    public async Task AddPodAsync(Pod pod)
    {
        var hasNoData = !Directory.Exists(rig.VolumesOf(pod.Name));
        ImmutableInterlocked.Update(ref _pods, pods => pods.Add(pod));
        await StartAsync(pod, hasNoData);
    }

    public async Task TerminateAsync(Pod pod)
    {
        var began = rig.Elapsed;
        var code = await pod.TerminateAsync();
        Report.NoteStop(rig.Elapsed - began);
        ThrowUnless(code == 0, $"{pod.Name} has exited with {code} after SIGTERM.");
        await DeleteAsync(pod);
    }

    public async Task KillAsync(Pod pod)
    {
        await pod.KillAsync();
        Report.NoteKill();
    }

    public Task RestartAsync(Pod pod) => StartAsync(pod, hasNoData: false);

    public async Task DeleteAsync(Pod pod)
    {
        await pod.DeleteAsync();
        ImmutableInterlocked.Update(ref _pods, pods => pods.Remove(pod));
    }

    public Task<bool> IsReadyAsync(Pod pod) => ProbeAsync(pod, _manifest.Container.ReadinessProbe);

    public Task<bool> IsAliveAsync(Pod pod) => ProbeAsync(pod, _manifest.Container.LivenessProbe);

    /// <summary>Throws unless a pod becomes ready, and is then alive and confined.</summary>
    public async Task CheckAsync(Pod pod)
    {
        await WaitUntilReadyAsync(pod);
        ThrowUnless(await IsAliveAsync(pod), $"The liveness probe of {pod.Name} fails.");
        Confinement.Check(pod);
        var log = await pod.ReadLogAsync();
        var lacksLibrary = log.Contains("cannot open shared object", StringComparison.Ordinal);
        ThrowUnless(!lacksLibrary, $"The log of {pod.Name} names a library that its image lacks.");
        Report.NoteMemory(Confinement.ReadPeakMebibytes(pod));
    }

    /// <summary>A late answer is counted, but accepted, so that a busy machine fails nothing.
    /// </summary>
    private async Task<bool> ProbeAsync(Pod pod, Manifest.Probe probe)
    {
        var began = rig.Elapsed;
        var hasPassed = await pod.PassesAsync(probe, ContainerRig.Deadline);
        Report.NoteProbe(isLate: rig.Elapsed - began > probe.Timeout);
        return hasPassed;
    }

    private async Task StartAsync(Pod pod, bool hasNoData)
    {
        var (earlier, began) = (ledger.Acknowledged, rig.Elapsed);
        await pod.StartAsync();
        await WaitUntilReadyAsync(pod);
        Report.NoteStart(rig.Elapsed - began);

        // A node that has its own disk back is ready at once, and catches up afterwards.
        if (workload.HasDatabase || hasNoData)
        {
            await CheckCaughtUpAsync(pod, earlier);
        }

        pod.IsServing = true;
    }

    /// <summary>On a busy machine, an empty disk may stop waiting for its peers, and logs that.
    /// </summary>
    private async Task CheckCaughtUpAsync(Pod pod, string[] earlier)
    {
        var missing = await ledger.CountMissingAsync(pod, Workload.Topic, earlier);
        if (missing > 0)
        {
            var log = await pod.ReadLogAsync();
            var hasTimedOut = !workload.HasDatabase
                && log.Contains("within times.catch-up-timeout", StringComparison.Ordinal);
            ThrowUnless(hasTimedOut, $"{pod.Name} was ready without {missing} earlier messages.");
            Report.NoteCatchUpTimeout();
        }
    }

    private Task WaitUntilReadyAsync(Pod pod) => rig.UntilAsync(
        async () =>
        {
            ThrowUnless(await pod.IsRunningAsync(), $"{pod.Name} has ended by itself.");
            return await IsReadyAsync(pod);
        },
        $"{pod.Name} is not ready");
}
