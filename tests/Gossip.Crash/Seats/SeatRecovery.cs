using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Measures when the services work again after a fault of a managed database.</summary>
internal sealed class SeatRecovery(SeatRig rig, string fault)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>Performs a fault that ends with a working server, and awaits the services.
    /// </summary>
    public static Task FollowAsync(SeatStage stage, Func<Task> disturbAsync) =>
        new SeatOrchestrator(stage.Rig).SuperviseAsync(async () =>
        {
            using (stage.Rig.Timeline.Begin(Disturbance.ServerDown))
            {
                await disturbAsync();
            }

            stage.Rig.Note("the server works again");
            await new SeatRecovery(stage.Rig, stage.Fault).JudgeAsync(stage.Audit);
        });

    private async Task JudgeAsync(SeatAudit audit)
    {
        var began = SeatClock.Now;
        SeatInstance[] working;
        TimeSpan took;

        // An instance that ends during the audit had not recovered after all.
        do
        {
            working = await AwaitWorkingAsync(began + rig.Settings.Patience);
            took = SeatClock.Now - began;
            rig.Note($"the services work again after {took.TotalSeconds:F1} s");
            await audit.CheckAsync();
        }
        while (working.Any(instance => instance.IsDoomed));

        rig.Ledger.RecordMax($"recovery_seconds_max_{fault.Replace('-', '_')}", took.TotalSeconds);
        rig.Checks.Judge(
            SeatCheck.Recovery, took <= Limit,
            $"the services worked again only {took.TotalSeconds:F0} s after {fault}");
    }

    /// <summary>The attempts overlap, so that a call that hangs does not add to the time.</summary>
    private async Task<SeatInstance[]> AwaitWorkingAsync(TimeSpan deadline)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(rig.Stop);
        List<Task<SeatInstance[]?>> attempts = [];
        try
        {
            while (SeatClock.Now < deadline)
            {
                attempts.Add(TryAllAsync(end.Token));
                await rig.PauseAsync(1);
                foreach (var attempt in attempts.Where(attempt => attempt.IsCompleted))
                {
                    if (await attempt is { } working)
                    {
                        return working;
                    }
                }
            }
        }
        finally
        {
            await end.CancelAsync();
        }

        rig.Checks.Fail(SeatCheck.Recovery, $"the services do not work again after {fault}");
        throw new SeatTrialException($"the services have not recovered from {fault}");
    }

    /// <summary>Returns the instances if each service has its usual size, and all of them work.
    /// </summary>
    private async Task<SeatInstance[]?> TryAllAsync(CancellationToken end)
    {
        var instances = Array.FindAll(rig.Fleet.Serving, instance => !instance.IsDoomed);
        if (instances.Length < Services.Sum(SizeOf))
        {
            return null;
        }

        var results = await Task.WhenAll(instances.Select(instance => WorksAsync(instance, end)));
        return results.All(works => works) ? instances : null;
    }

    /// <summary>A sale passes through both outboxes, the inbox and all three services.</summary>
    private async Task<bool> WorksAsync(SeatInstance instance, CancellationToken end) =>
        await instance.ProbeAsync(SeatProbe.Readiness)
        && await IsHandledAsync(instance, "publish", [FirstTopicOf(instance.Service)], end)
        && (instance.Service != Shop
            || await IsHandledAsync(instance, "save", [Sales, Invoices], end));

    /// <summary>Sends a message to the first topic, and waits for its handlers in all of them.
    /// </summary>
    private async Task<bool> IsHandledAsync(
        SeatInstance instance, string verb, string[] topics, CancellationToken end)
    {
        var (number, began) = (rig.Ledger.NextNumber(), SeatClock.Now);
        if (end.IsCancellationRequested
            || await instance.CallAsync($"{verb} {topics[0]} {number}") is null)
        {
            return false;
        }

        var owed = topics.SelectMany(topic => rig.Ledger.Owe(topic, number, began)).ToArray();
        while (owed.Any(delivery => rig.Ledger.FindFirst(delivery) is null))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, end);
        }

        return true;
    }
}
