using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Expects every occurrence of the shop's recurring message while the load runs.</summary>
internal sealed class RecurringLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private readonly List<long> _expected = [];

    public override bool IsWarm => Ledger.Handled.Any(delivery => delivery.Topic == Ticks);

    private static long UnixTime => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    public override async Task RunAsync(CancellationToken end)
    {
        // Until a first occurrence is recorded, a new instance knows of no missed ones.
        await Rig.UntilAsync(() => IsWarm, "the recurring message has never occurred");
        var next = ((UnixTime / TickSeconds) + 1) * TickSeconds;
        for (; !end.IsCancellationRequested; await Rig.PauseAsync(1))
        {
            for (; next <= UnixTime; next += TickSeconds)
            {
                _expected.Add(next);

                // An occurrence that PostgreSQL loses counts as missed, and is published again.
                Ledger.Owe(Ticks, next, began: null);
            }
        }
    }

    public override Task JudgeAsync()
    {
        foreach (var time in _expected)
        {
            Checks.Judge(
                SeatCheck.Recurring, Ledger.FindFirst(new(Mail, Ticks, time)) is not null,
                $"the occurrence at {DateTimeOffset.FromUnixTimeSeconds(time):T} UTC is missing");
        }

        return Task.CompletedTask;
    }
}
