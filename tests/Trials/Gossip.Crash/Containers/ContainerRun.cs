using static Gossip.Crash.ContainerTrialException;

namespace Gossip.Crash;

/// <summary>Takes the containers of one workload through deployments and faults under load.
/// </summary>
internal sealed class ContainerRun
{
    /// <summary>The messages of this many seconds must be acknowledged after each step.</summary>
    private const int LoadSeconds = 5;

    private readonly ContainerRig _rig;
    private readonly Workload _workload;
    private readonly ContainerLedger _ledger;
    private readonly PodSet _pods;

    public ContainerRun(ContainerRig rig, Workload workload)
    {
        (_rig, _workload) = (rig, workload);
        _ledger = new(rig, workload);
        _pods = new(rig, workload, _ledger);
    }

    /// <exception cref="ContainerTrialException">A check has failed.</exception>
    public async Task<ContainerReport> RunAsync()
    {
        using var end = new CancellationTokenSource();
        var load = _ledger.PublishAsync(_pods.ListServing, end.Token);
        try
        {
            await RunStepsAsync();
            await end.CancelAsync();
            await _rig.UntilAsync(() => Task.FromResult(load.IsCompleted), "a publish still fails");
            await load;
            await AuditAsync();
            await new ImageChecks(_rig, _workload, _pods).RunAsync();
            await Task.WhenAll(_pods.All.Select(_pods.TerminateAsync));
            _pods.Report.Acknowledged = _ledger.Acknowledged.Length;
            _pods.Report.Retries = _ledger.Retries;
            return _pods.Report;
        }
        finally
        {
            await Task.WhenAll(_pods.All.Select(_pods.DeleteAsync));
        }
    }

    private async Task RunStepsAsync()
    {
        var replicas = Enumerable.Range(0, _workload.Manifest.Spec.Replicas);
        await StepAsync("first start", () => Task.WhenAll(replicas.Select(_ => _pods.AddAsync())));
        await StepAsync("rolling deployment", RollAsync);
        await StepAsync("SIGKILL and restart of a container", RestartOneAsync);
        await StepAsync("loss of a pod with its volumes", LoseOneAsync);
        await StepAsync("frozen process", FreezeOneAsync);
        await StepAsync("SIGKILL and replacement of all pods at once", ReplaceAllAsync);
        if (_workload.HasDatabase)
        {
            await StepAsync("outage of the database", InterruptDatabaseAsync);
        }
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        _rig.Note(name);
        await step();
        var target = _ledger.Acknowledged.Length + (LoadSeconds * _workload.Rate);
        await _rig.UntilAsync(
            () => Task.FromResult(_ledger.Acknowledged.Length >= target), "publishes still fail");
        await Task.WhenAll(_pods.All.Select(_pods.CheckAsync));
    }

    private async Task RollAsync()
    {
        var startsFirst = _workload.Manifest.Spec.Strategy?.RollingUpdate.MaxSurge > 0;
        foreach (var pod in _pods.All.Reverse())
        {
            if (startsFirst)
            {
                await _pods.AddAsync(pod);
                await _pods.TerminateAsync(pod);
            }
            else
            {
                await _pods.TerminateAsync(pod);
                await _pods.AddAsync(pod);
            }
        }
    }

    private async Task RestartOneAsync()
    {
        var pod = _pods.All[^1];
        await _pods.KillAsync(pod);
        await _pods.RestartAsync(pod);
    }

    private async Task LoseOneAsync()
    {
        var pod = _pods.All[0];
        await _pods.KillAsync(pod);
        await _pods.DeleteAsync(pod);
        if (Directory.Exists(_rig.VolumesOf(pod.Name)))
        {
            Directory.Delete(_rig.VolumesOf(pod.Name), recursive: true);
        }

        await _pods.AddAsync(pod);
    }

    private async Task FreezeOneAsync()
    {
        var pod = _pods.All[0];
        await pod.SignalAsync("STOP");
        var container = _workload.Manifest.Container;
        Manifest.Probe[] probes = [container.ReadinessProbe, container.LivenessProbe];
        var passed = await Task.WhenAll(probes.Select(p => pod.PassesAsync(p, p.Timeout)));
        ThrowUnless(!passed.Contains(true), $"A probe of the frozen {pod.Name} passes.");
        await _pods.KillAsync(pod);
        await _pods.RestartAsync(pod);
    }

    private async Task ReplaceAllAsync()
    {
        var former = _pods.All;
        await Task.WhenAll(former.Select(_pods.KillAsync));
        await Task.WhenAll(former.Select(_pods.DeleteAsync));
        await Task.WhenAll(former.Select(pod => _pods.AddAsync(pod)));
    }

    private async Task InterruptDatabaseAsync()
    {
        await _rig.Server!.KillAsync();
        try
        {
            foreach (var pod in _pods.All)
            {
                await _rig.UntilAsync(
                    async () => !await _pods.IsReadyAsync(pod), $"{pod.Name} is still ready");
                ThrowUnless(await _pods.IsAliveAsync(pod), $"{pod.Name} would be restarted.");
            }
        }
        finally
        {
            await _rig.Server.StartAsync();
        }
    }

    private async Task AuditAsync()
    {
        _rig.Note("audit");
        var expected = _ledger.Acknowledged;
        foreach (var pod in _pods.All)
        {
            foreach (var topic in _workload.Topics)
            {
                await _rig.UntilAsync(
                    async () => await _ledger.CountMissingAsync(pod, topic, expected) == 0,
                    $"{pod.Name} lacks acknowledged messages in {topic}");
            }

            if (_workload.IsApplication)
            {
                var ticks = await _ledger.ReadAsync(pod, "ticks");
                ThrowUnless(ticks.Count > 0, $"{pod.Name} has no recurring message.");
            }
        }
    }
}
