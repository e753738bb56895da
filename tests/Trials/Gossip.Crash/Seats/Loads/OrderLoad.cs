using System.Collections.Concurrent;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>Awaits each publish of a key, and sends the next one to another instance.</summary>
internal sealed class OrderLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private const int Callers = 2;
    private const int MessagesPerKey = 25;

    /// <summary>The acknowledged publishes of each key. The others have no promised place.
    /// </summary>
    private readonly ConcurrentQueue<List<Publish>> _keys = [];

    public override Task RunAsync(CancellationToken end) =>
        Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync(NewRandom(), end)));

    public override async Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy)
    {
        // A group's lag is only sure to end when the load has.
        List<string> unmet = [];
        foreach (var instance in dueBy == TimeSpan.MaxValue ? Rig.Fleet.Serving : [])
        {
            if (ConsumersOf(Orders).Contains(instance.Service)
                && await instance.CallAsync($"lag {Orders} {instance.Service}") is not "0")
            {
                unmet.Add($"the group of {instance} has a lag");
            }
        }

        return unmet;
    }

    public override void JudgeHistory()
    {
        foreach (var publishes in _keys)
        {
            foreach (var service in ConsumersOf(Orders))
            {
                Judge(service, publishes);
            }
        }
    }

    private async Task CallAsync(Random random, CancellationToken end)
    {
        SeatInstance? instance = null;
        while (!end.IsCancellationRequested)
        {
            var key = Ledger.NextNumber();
            List<Publish> publishes = [];
            _keys.Enqueue(publishes);
            while (publishes.Count < MessagesPerKey && !end.IsCancellationRequested)
            {
                var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
                instance = Rig.Fleet.Pick(Shop, random, other: instance);
                if (instance is not null
                    && await instance.CallAsync($"publish {Orders} {number} {key}") is not null)
                {
                    Ledger.Owe(Orders, number, began);
                    publishes.Add(new(number, instance, began));
                }

                // Without a pause, a publish races with the replication of the previous one.
                await PaceAsync(random, 0, random.Next(2) == 0 ? 0 : 2);
            }
        }
    }

    /// <summary>A message that was never handled is left to the check of deliveries.</summary>
    private void Judge(string service, List<Publish> publishes)
    {
        (Publish? Publish, TimeSpan Time) latest = (null, TimeSpan.MinValue);
        foreach (var publish in publishes)
        {
            if (Ledger.FindFirst(new(service, Orders, publish.Number)) is not { } first)
            {
                continue;
            }

            if (latest.Publish is { } earlier)
            {
                Checks.JudgeUnlessLost(
                    SeatCheck.Order, first.Time >= latest.Time,
                    Ledger.MayBeLost(new(service, Orders, earlier.Number)),
                    $"{first.Instance} handled {publish.Number}, which {publish.Instance} got at "
                    + $"{Rig.Timeline.Describe(publish.Began)}, before {earlier.Number} of "
                    + $"{earlier.Instance}");
            }

            latest = first.Time >= latest.Time ? (publish, first.Time) : latest;
        }
    }

    private sealed record Publish(long Number, SeatInstance Instance, TimeSpan Began);
}
