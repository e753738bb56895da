namespace Gossip.Crash;

/// <summary>
/// Uses one feature, and checks its promises. A call that failed or was not answered promises
/// nothing, and can still take effect later, so no check may assume either outcome.
/// </summary>
internal abstract class SeatLoad(SeatRig rig, Random seeds)
{
    private readonly Random _seeds = new(seeds.Next());

    /// <summary>Whether the first fault would find something to harm.</summary>
    public virtual bool IsWarm => true;

    protected SeatRig Rig => rig;

    protected SeatLedger Ledger => rig.Ledger;

    protected SeatChecks Checks => rig.Checks;

    public static SeatLoad[] CreateAll(SeatRig rig, Random seeds) =>
    [
        new OrderLoad(rig, seeds), new SaleLoad(rig, seeds), new JobLoad(rig, seeds),
        new CancellationLoad(rig, seeds), new RecurringLoad(rig, seeds), new ValueLoad(rig, seeds),
        new RequestLoad(rig, seeds), new BroadcastLoad(rig, seeds), new CacheLoad(rig, seeds),
        new SessionLoad(rig, seeds), new WillLoad(rig, seeds), new ScriptLoad(rig, seeds),
        .. rig.Separate is null ? [] : new SeatLoad[] { new CopyLoad(rig, seeds) },
        .. rig.Settings.Builds == SeatBuilds.Current
            ? new SeatLoad[] { new JournalLoad(rig, seeds), new ErasureLoad(rig, seeds) }
            : [],
    ];

    /// <summary>Runs until it is ended, and until the calls that have begun are over.</summary>
    public abstract Task RunAsync(CancellationToken end);

    /// <summary>
    /// Describes what the audit must wait for, besides the messages in the ledger. The description
    /// of a promise must not change, because it identifies the promise.
    /// </summary>
    public virtual Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) =>
        Task.FromResult<IEnumerable<string>>([]);

    /// <summary>Gives the verdicts that have to wait until the last audit is over.</summary>
    public virtual Task JudgeAsync() => Task.CompletedTask;

    /// <summary>Gives the verdicts that also hold if the trial was cut short.</summary>
    public virtual void JudgeHistory()
    {
    }

    protected Random NewRandom()
    {
        lock (_seeds)
        {
            return new(_seeds.Next());
        }
    }

    /// <summary>Begins a step at each interval, also if earlier steps are still running.</summary>
    protected async Task RepeatAsync(double seconds, Func<Random, Task> step, CancellationToken end)
    {
        var random = NewRandom();
        List<Task> running = [];
        while (!end.IsCancellationRequested)
        {
            running.RemoveAll(task => task.IsCompleted);
            running.Add(rig.GuardAsync(() => step(new(random.Next()))));
            await PaceAsync(random, seconds / 2, seconds * 3 / 2);
        }

        await Task.WhenAll(running);
    }

    /// <summary>Waits between two calls.</summary>
    protected Task PaceAsync(Random random, double secondsMin, double secondsMax) => rig.PauseAsync(
        random, secondsMin * rig.Settings.Slowdown, secondsMax * rig.Settings.Slowdown);

    /// <summary>Returns whether a random instance of the service has acknowledged the call.
    /// </summary>
    protected async Task<bool> TryAsync(string service, string call, Random random) =>
        rig.Fleet.Pick(service, random) is { } instance
        && await instance.CallAsync(call) is not null;
}
