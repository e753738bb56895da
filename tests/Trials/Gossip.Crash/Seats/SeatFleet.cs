using System.Collections.Immutable;

namespace Gossip.Crash;

/// <summary>
/// Starts and stops the instances of the services, as an orchestrator does. Faults overlap, so each
/// claims the instances that it works on, and releases or replaces them. Thread-safe.
/// </summary>
internal sealed class SeatFleet(SeatRig rig) : IAsyncDisposable
{
    private const int FailedStartsMax = 3;

    private readonly Lock _gate = new();
    private readonly HashSet<SeatInstance> _claimed = [];
    private readonly Dictionary<string, int> _sizesMax = [];
    private volatile ImmutableList<SeatInstance> _all = [];

    /// <summary>Whether new instances run the release.</summary>
    public bool StartsOld { get; set; } = rig.Settings.Builds != SeatBuilds.Current;

    /// <summary>Is set while a <see cref="SeatOrchestrator"/> restarts the instances that end.
    /// </summary>
    public TimeSpan? SupervisedSince { get; set; }

    public IReadOnlyList<SeatInstance> All => _all;

    public SeatInstance[] Running => [.. _all.Where(instance => !instance.Exit.IsCompleted)];

    /// <summary>Those that get load. It continues during a shutdown, to race with it.</summary>
    public SeatInstance[] Serving =>
        [.. Running.Where(instance => instance.IsReady && !instance.IsFrozen)];

    /// <summary>The sum of the highest numbers of processes that each service had.</summary>
    public int InstancesMax
    {
        get
        {
            lock (_gate)
            {
                return _sizesMax.Values.Sum();
            }
        }
    }

    /// <summary>Chooses a serving instance, which is another than the given one if possible.
    /// </summary>
    public SeatInstance? Pick(string service, Random random, SeatInstance? other = null)
    {
        var serving = Array.FindAll(Serving, instance => instance.Service == service);
        random.Shuffle(serving);
        return serving.OrderBy(instance => instance == other).FirstOrDefault();
    }

    /// <summary>Waits for a matching instance. Returns null if none is running any longer.
    /// </summary>
    public async Task<SeatInstance?> TryClaimAsync(Random random, Func<SeatInstance, bool> matches)
    {
        var rank = random.Next();
        var claimed = await ClaimAsync(free =>
            free.Where(matches).ToArray() is { Length: > 0 } found ? [found[rank % found.Length]]
            : Running.Any(matches) ? null
            : []);
        return claimed.FirstOrDefault();
    }

    /// <summary>Waits for an instance of the service, or of any service.</summary>
    public async Task<SeatInstance> ClaimOneAsync(Random random, string? service = null)
    {
        while (true)
        {
            if (await TryClaimAsync(random, each => service is null || each.Service == service)
                is { } instance)
            {
                return instance;
            }

            await rig.PauseAsync(0.2);
        }
    }

    /// <summary>Claims all instances in one step, so that two faults never wait for each other.
    /// </summary>
    public Task<SeatInstance[]> ClaimAllAsync(string service) => ClaimAsync(free =>
        Array.FindAll(Running, instance => instance.Service == service) is var all
        && all.Length == SeatLayout.SizeOf(service) && all.All(free.Contains)
            ? all
            : null);

    public void Release(SeatInstance instance)
    {
        lock (_gate)
        {
            _claimed.Remove(instance);
        }
    }

    /// <summary>Starts instances at once, and returns when all are ready.</summary>
    public Task StartAsync(string service, int count = 1) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => StartOneAsync(service)));

    /// <summary>Starts an instance, and again if its start fails.</summary>
    /// <param name="service">The service of the instance.</param>
    /// <param name="hinder">Works on the first process while it starts.</param>
    public async Task StartOneAsync(string service, Func<SeatInstance, Task>? hinder = null)
    {
        for (var failures = 0; failures < FailedStartsMax; hinder = null)
        {
            var instance = Launch(service);
            await (hinder?.Invoke(instance) ?? Task.CompletedTask);
            await rig.UntilAsync(
                () => instance.IsReady || instance.Exit.IsCompleted, $"{instance} is not ready");
            if (instance.IsReady)
            {
                var seconds = (SeatClock.Now - instance.StartedAt).TotalSeconds;
                rig.Ledger.RecordMax("seconds_to_ready_max", seconds);
                rig.Note($"{instance} was ready after {seconds:F1} s");
                Release(instance);
                return;
            }

            var failure = $"{instance} has ended during its start with code {await instance.Exit}";
            rig.Note(failure);
            if (hinder is null && !rig.Timeline.Had(Disturbance.ServerDown, instance.StartedAt))
            {
                rig.Checks.Fail(SeatCheck.Exit, failure);
                failures++;
            }

            await rig.UntilAsync(
                () => !rig.Timeline.Had(Disturbance.ServerDown, SeatClock.Now),
                "the server is down");
        }

        throw new SeatTrialException($"the service {service} does not start");
    }

    public Task StopAsync(params SeatInstance[] instances) =>
        Task.WhenAll(instances.Select(async instance =>
        {
            await instance.TerminateAsync();
            await ExpectExitAsync(instance, code: 0);
        }));

    public async Task ExpectExitAsync(SeatInstance instance, int code)
    {
        var began = SeatClock.Now;
        await rig.UntilAsync(() => instance.Exit.IsCompleted, $"{instance} still runs");
        var actual = await instance.Exit;
        rig.Note($"{instance} has ended with code {actual}");
        if (actual != code && rig.Timeline.Had(Disturbance.ServerDown, began))
        {
            rig.Checks.Excuse(SeatCheck.Exit);
            return;
        }

        rig.Checks.Judge(
            SeatCheck.Exit, actual == code, $"{instance} has ended with code {actual}, not {code}");
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_all.Select(instance => instance.DisposeAsync().AsTask()));

    /// <summary>Starts a process, and claims it without waiting for it.</summary>
    public SeatInstance Launch(string service)
    {
        lock (_gate)
        {
            rig.Stop.ThrowIfCancellationRequested();
            var instance = new SeatInstance(rig, service, _all.Count + 1, StartsOld);
            _claimed.Add(instance);
            _all = _all.Add(instance);
            var size = Running.Count(each => each.Service == service);
            _sizesMax[service] = Math.Max(_sizesMax.GetValueOrDefault(service), size);
            rig.Ledger.Count("starts");
            return instance;
        }
    }

    private async Task<SeatInstance[]> ClaimAsync(Func<SeatInstance[], SeatInstance[]?> choose)
    {
        // The fault that holds an instance has deadlines of its own.
        for (; ; await rig.PauseAsync(0.2))
        {
            lock (_gate)
            {
                if (choose([.. Running.Except(_claimed)]) is { } chosen)
                {
                    _claimed.UnionWith(chosen);
                    return chosen;
                }
            }
        }
    }
}
