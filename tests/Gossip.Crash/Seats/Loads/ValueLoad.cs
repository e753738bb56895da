using System.Collections.Concurrent;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>Writes rising values of a key through alternating instances, and awaits each.</summary>
internal sealed class ValueLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>A key is then left alone, so that no later write hides the loss of a value.
    /// </summary>
    private const int WritesPerKey = 3;

    private readonly ConcurrentDictionary<long, (long Value, TimeSpan Time)> _acknowledged = [];

    public override Task RunAsync(CancellationToken end) => RepeatAsync(2, WriteKeyAsync, end);

    public override async Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) =>
        (await CompareAsync(dueBy)).Where(each => !each.IsKept).Select(each => each.Violation);

    public override async Task JudgeAsync()
    {
        foreach (var (isKept, violation) in await CompareAsync(TimeSpan.MaxValue))
        {
            Checks.Judge(SeatCheck.LatestValue, isKept, violation);
        }
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>A higher value passes, because it is a write of unknown outcome or a newer one.
    /// </summary>
    private async Task<List<(bool IsKept, string Violation)>> CompareAsync(TimeSpan dueBy)
    {
        var writes = _acknowledged.Where(write => write.Value.Time <= dueBy).ToArray();
        List<(bool, string)> results = [];
        foreach (var instance in Rig.Fleet.Serving
            .Where(instance => instance.Service == SeatLayout.Shop && !instance.IsDoomed))
        {
            if (await instance.CallAsync("values") is not { } answer)
            {
                results.Add((false, $"{instance} does not list its values"));
                continue;
            }

            var held = answer.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(pair => pair.Split('='))
                .ToDictionary(pair => Parse(pair[0]), pair => Parse(pair[1]));
            results.AddRange(writes.Select(write => (
                held.GetValueOrDefault(write.Key) >= write.Value.Value,
                $"{instance} lacks value {write.Value.Value} of key {write.Key}")));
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
            instance = Rig.Fleet.Pick(SeatLayout.Shop, random, other: instance);
            if (instance is null || await instance.CallAsync($"put {key} {value}") is null)
            {
                return;
            }

            _acknowledged[key] = (value, SeatClock.Now);
            await Rig.PauseAsync(random, 0, random.Next(2));
        }
    }
}
