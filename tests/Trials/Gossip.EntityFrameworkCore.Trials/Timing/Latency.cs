using System.Diagnostics;
using System.Threading.Channels;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Measures the time until a group's handler on another node runs: from the call of a direct
/// publish, and from the end of <c>SaveChanges</c>. Both instances run a relay.
/// </summary>
internal static class Latency
{
    /// <summary>After this pause, the relay has given up its lease and is idle again.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public static async Task<string> RunAsync(Shop shop, int messages)
    {
        var sender = await shop.StartAsync();
        var receiver = await shop.StartAsync();
        await sender.ConnectAsync(receiver);
        var arrivals = Channel.CreateUnbounded<long>();
        await receiver.Node.Groups.JoinAsync<string>(
            "orders", "timing",
            (_, stop) => arrivals.Writer.WriteAsync(Stopwatch.GetTimestamp(), stop).AsTask());

        List<double> direct = [];
        List<double> outbox = [];
        for (var i = 0; i < messages; i++)
        {
            var called = Stopwatch.GetTimestamp();
            await sender.Node.PublishAsync("orders", "direct");
            direct.Add(await MeasureAsync(called));
            await sender.SaveAsync("outbox");
            outbox.Add(await MeasureAsync(Stopwatch.GetTimestamp()));
        }

        return $"Median of a direct publish: {Describe(direct)}. "
            + $"Median through the outbox: {Describe(outbox)}.";

        string Describe(List<double> times) =>
            $"{times.Order().ElementAt(messages / 2):F1} ms, "
            + $"99th percentile {times.Order().ElementAt(messages * 99 / 100):F1} ms";

        async Task<double> MeasureAsync(long start)
        {
            var arrived = await arrivals.Reader.ReadAsync();
            await Task.Delay(Pause, TimeProvider.System);
            return Stopwatch.GetElapsedTime(start, arrived).TotalMilliseconds;
        }
    }
}
