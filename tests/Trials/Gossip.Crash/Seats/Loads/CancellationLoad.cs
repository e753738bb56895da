using System.Collections.Concurrent;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Schedules messages, and cancels them at any instance, some at the last moment.
/// </summary>
internal sealed class CancellationLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private const int DelayMillisecondsMax = 15_000;

    /// <summary>Another holder publishes a message up to 5 seconds after its due time.</summary>
    private static readonly TimeSpan TakeOver = TimeSpan.FromSeconds(6);

    /// <summary>Due times are rounded, and are on another clock than that of the ledger.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private static readonly string Topic = JobsOf(Shop);

    private readonly ConcurrentQueue<Cancellation> _cancellations = [];

    public override async Task RunAsync(CancellationToken end)
    {
        await RepeatAsync(0.7, CancelAsync, end);

        // When these last messages are handled, a lost cancellation has had time to show.
        var due = _cancellations.Select(each => each.Due).Append(SeatClock.Now).Max() + TakeOver;
        foreach (var instance in Rig.Fleet.Serving.Where(instance => instance.Service == Shop))
        {
            var (number, delay) = (Ledger.NextNumber(), Math.Max(1, Until(due)));
            if (await instance.CallAsync($"delay {Topic} {number} {delay}") is null)
            {
                throw new SeatTrialException($"{instance} has refused the last delayed message");
            }

            Ledger.Owe(Topic, number, began: null, due - SeatClock.Now);
        }

        static long Until(TimeSpan time) => (long)(time - SeatClock.Now).TotalMilliseconds;
    }

    public override void JudgeHistory()
    {
        foreach (var (number, instance, call, due) in _cancellations)
        {
            var returned = call.Returned;
            var first = Ledger.FindFirst(new(Shop, Topic, number));
            if (returned + Tolerance > due || due > SeatClock.Now)
            {
                Checks.Excuse(SeatCheck.Cancellation);
                continue;
            }

            Checks.JudgeUnlessLost(
                SeatCheck.Cancellation, first is null, Rig.Timeline.MayBeLost(call),
                $"{instance} canceled {number} at {Rig.Timeline.Describe(returned)}, "
                + $"{(due - returned).TotalSeconds:F1} s before it was due, and {first?.Instance} "
                + $"handled it at {Rig.Timeline.Describe(first?.Time ?? due)}");
        }
    }

    private async Task CancelAsync(Random random)
    {
        var (number, milliseconds) = (Ledger.NextNumber(), random.Next(2000, DelayMillisecondsMax));

        // The instance begins the delay later, so the message is not due before this time.
        var due = SeatClock.Now + TimeSpan.FromMilliseconds(milliseconds);
        if (!await TryAsync(Shop, $"delay {Topic} {number} {milliseconds}", random))
        {
            return;
        }

        await Rig.PauseAsync(random, 0.1, Math.Max(0.1, (due - SeatClock.Now).TotalSeconds));
        var began = SeatClock.Now;
        if (Rig.Fleet.Pick(Shop, random) is { } instance
            && await instance.CallAsync($"cancel {Topic} {number}") is not null)
        {
            _cancellations.Enqueue(new(number, instance, SeatCall.Since(began), due));
        }
    }

    private sealed record Cancellation(
        long Number, SeatInstance Instance, SeatCall Call, TimeSpan Due);
}
