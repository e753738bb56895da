using System.Collections.Concurrent;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>Writes rising values of a key through alternating instances, and awaits each.</summary>
internal sealed class ValueLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>A key is then left alone, so that no later write hides the loss of a value.
    /// </summary>
    private const int WritesPerKey = 3;

    private readonly ConcurrentQueue<Write> _acknowledged = [];

    public override Task RunAsync(CancellationToken end) => RepeatAsync(2, WriteKeyAsync, end);

    public override async Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) =>
        (await CompareAsync(dueBy))
            .Where(result => result is { IsKept: false, MayBeLost: false })
            .Select(result => result.Violation);

    public override async Task JudgeAsync()
    {
        foreach (var (isKept, mayBeLost, violation) in await CompareAsync(TimeSpan.MaxValue))
        {
            Checks.JudgeUnlessLost(SeatCheck.LatestValue, isKept, mayBeLost, violation);
        }
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>A higher value passes, because it is a write of unknown outcome or a newer one.
    /// </summary>
    private async Task<List<Result>> CompareAsync(TimeSpan dueBy)
    {
        var writes = _acknowledged.Where(write => write.Call.Returned <= dueBy).ToArray();
        List<Result> results = [];
        foreach (var instance in Rig.Fleet.Serving
            .Where(instance => instance.Service == SeatLayout.Shop && !instance.IsDoomed))
        {
            if (await instance.CallAsync("values") is not { } answer)
            {
                results.Add(new(false, false, $"{instance} does not list its values"));
                continue;
            }

            var held = answer.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(pair => pair.Split('='))
                .ToDictionary(pair => Parse(pair[0]), pair => Parse(pair[1]));
            results.AddRange(writes.Select(write => new Result(
                held.GetValueOrDefault(write.Key) >= write.Value,
                Rig.Timeline.MayBeLost(write.Call),
                $"{instance} lacks value {write.Value} of key {write.Key}")));
        }

        return results;
    }

    /// <summary>A write that fails ends the key, because it could overtake the next one.</summary>
    private async Task WriteKeyAsync(Random random)
    {
        var key = Ledger.NextNumber();
        SeatInstance? instance = null;
        for (var value = 1; value <= WritesPerKey; value++)
        {
            var began = SeatClock.Now;
            instance = Rig.Fleet.Pick(SeatLayout.Shop, random, other: instance);
            if (instance is null || await instance.CallAsync($"put {key} {value}") is null)
            {
                return;
            }

            _acknowledged.Enqueue(new(key, value, SeatCall.Since(began)));
            await Rig.PauseAsync(random, 0, random.Next(2));
        }
    }

    private sealed record Write(long Key, long Value, SeatCall Call);

    private sealed record Result(bool IsKept, bool MayBeLost, string Violation);
}
