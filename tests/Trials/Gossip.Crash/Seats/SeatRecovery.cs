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
        List<Task<Attempt?>> attempts = [];
        var obstacle = "not all instances are ready and take messages";
        for (; SeatClock.Now < deadline; await rig.PauseAsync(1))
        {
            var finished = await Task.WhenAll(attempts.Where(attempt => attempt.IsCompleted));
            if (finished.FirstOrDefault(attempt => attempt is not null) is not { } accepted)
            {
                attempts.Add(TryAllAsync());
            }
            else if (Array.FindAll(accepted.Owed, IsUnhandled) is [var delivery, ..])
            {
                obstacle = $"{delivery} is not handled";
            }
            else
            {
                return accepted.Instances;
            }
        }

        rig.Checks.Fail(SeatCheck.Recovery, $"long after {fault}, {obstacle}");
        throw new SeatTrialException($"the services have not recovered from {fault}");
    }

    private bool IsUnhandled(SeatLedger.Delivery each) => rig.Ledger.FindFirst(each) is null;

    /// <summary>Succeeds if each service has its usual size, and all instances take messages.
    /// </summary>
    private async Task<Attempt?> TryAllAsync()
    {
        var instances = Array.FindAll(rig.Fleet.Serving, instance => !instance.IsDoomed);
        var probes = await Task.WhenAll(
            instances.Select(instance => instance.ProbeAsync(SeatProbe.Readiness)));
        if (probes.Count(isReady => isReady) < Services.Sum(SizeOf))
        {
            return null;
        }

        var publishes = instances
            .Select(instance => TrySendAsync(instance, "publish", FirstTopicOf(instance.Service)));

        // A sale passes through both outboxes, the inbox and all three services.
        var sales = instances.Where(instance => instance.Service == Shop)
            .Select(shop => TrySendAsync(shop, "save", Sales, Invoices));
        var owed = await Task.WhenAll(publishes.Concat(sales));
        return owed.Any(deliveries => deliveries.Length == 0)
            ? null
            : new(instances, [.. owed.SelectMany(deliveries => deliveries)]);
    }

    /// <summary>Sends a message to the first topic, and returns what is owed in all of them.
    /// </summary>
    private async Task<SeatLedger.Delivery[]> TrySendAsync(
        SeatInstance instance, string verb, params string[] topics)
    {
        var (number, began) = (rig.Ledger.NextNumber(), SeatClock.Now);
        return await instance.CallAsync($"{verb} {topics[0]} {number}") is null
            ? []
            : [.. topics.SelectMany(topic => rig.Ledger.Owe(topic, number, began))];
    }

    private sealed record Attempt(SeatInstance[] Instances, SeatLedger.Delivery[] Owed);
}
