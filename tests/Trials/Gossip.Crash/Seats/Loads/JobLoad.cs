using System.Collections.Concurrent;

namespace Gossip.Crash;

/// <summary>
/// Lets services send outbox rows and delayed messages to themselves, and measures how late their
/// own handlers get them.
/// </summary>
internal sealed class JobLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>For how long another fault counts as a possible cause of lateness.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Target = TimeSpan.FromSeconds(2);

    /// <summary>Due times are rounded, and are on another clock than that of the ledger.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentQueue<Job> _jobs = [];

    public override Task RunAsync(CancellationToken end) => Task.WhenAll(
        SeatLayout.WithTables.Select(
            service => RepeatAsync(0.7, random => SendAsync(service, random), end)));

    public override void JudgeHistory()
    {
        foreach (var job in _jobs)
        {
            var delivery =
                new SeatLedger.Delivery(job.Service, SeatLayout.JobsOf(job.Service), job.Number);
            if (Ledger.FindFirst(delivery) is not { } first)
            {
                continue;
            }

            if (job.IsDelayed)
            {
                Checks.Judge(
                    SeatCheck.NeverEarly, first.Time + Tolerance >= job.DueMin,
                    $"{delivery} was {(job.DueMin - first.Time).TotalSeconds:F2} s early");
            }

            JudgeLateness(job, first.Time);
        }
    }

    private async Task SendAsync(string service, Random random)
    {
        var (topic, number) = (SeatLayout.JobsOf(service), Ledger.NextNumber());
        var milliseconds = random.Next(2) == 0 ? 0 : random.Next(500, 6000);
        var (delay, began) = (TimeSpan.FromMilliseconds(milliseconds), SeatClock.Now);
        var call = milliseconds > 0
            ? $"delay {topic} {number} {milliseconds}"
            : $"save {topic} {number}";
        if (await TryAsync(service, call, random))
        {
            Ledger.Owe(topic, number, began, delay);
            _jobs.Enqueue(
                new(service, number, milliseconds > 0, began + delay, SeatClock.Now + delay));
        }
    }

    private void JudgeLateness(Job job, TimeSpan handled)
    {
        var (kind, late) = (job.IsDelayed ? "delayed" : "outbox", handled - job.DueMax);
        var periods = Rig.Timeline.Between(job.DueMax - Aftermath, job.DueMax + Target)
            .Union(Rig.Timeline.Between(job.DueMax, handled)).ToArray();
        if (periods is [])
        {
            // It shows how much of the lateness is due to the machine.
            Ledger.RecordMax($"late_seconds_max_{kind}_calm", late.TotalSeconds);
        }
        else if (periods is [{ Kind: Disturbance.Frozen, Instance: { } frozen } freeze]
            && frozen.Service != job.Service && !MayWaitFor(frozen.Service, job)
            && job.DueMax >= freeze.From && job.DueMax <= freeze.To)
        {
            Ledger.RecordMax($"late_seconds_max_{kind}_frozen", late.TotalSeconds);
            Ledger.Count("late_2_seconds_or_more_frozen", late >= Target ? 1 : 0);
            Checks.Judge(
                SeatCheck.Lateness, late < (Rig.Settings.LatenessMax ?? TimeSpan.MaxValue),
                $"{kind} message {job.Number} of {job.Service} was {late.TotalSeconds:F1} s late "
                + $"at {SeatClock.Format(handled)}, while {frozen} was frozen");
        }
    }

    /// <summary>A service in another database can hold a cancellation, if it has the topic.
    /// </summary>
    private bool MayWaitFor(string service, Job job) => Rig.Separate is not null && job.IsDelayed
        && SeatLayout.ConsumersOf(SeatLayout.JobsOf(job.Service)).Contains(service);

    /// <summary>The due time is known only to lie between the call's start and its answer.
    /// </summary>
    private sealed record Job(
        string Service, long Number, bool IsDelayed, TimeSpan DueMin, TimeSpan DueMax);
}
