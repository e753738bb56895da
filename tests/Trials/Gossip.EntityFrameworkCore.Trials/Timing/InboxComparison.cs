using System.Diagnostics;
using System.Globalization;
using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Runs the <see cref="InboxService"/> on the last release and on this build, each in a process
/// with its own database, and lets them handle equal backlogs in alternating pairs.
/// </summary>
internal static class InboxComparison
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private static readonly string ReleaseProgram = Path.Combine(
        SourceTree.Root, "artifacts", "bin", "ReleaseService", "release", "ReleaseService.dll");

    public static async Task<string> RunAsync(Shop shop, int pairs)
    {
        if (!File.Exists(ReleaseProgram))
        {
            return "The service is not built for the last release. Run: "
                + ".ci/release && dotnet build -c Release tests/Releases/ReleaseService";
        }

        await using var other = await shop.CreateSiblingAsync();
        await using var release = new Service(ReleaseProgram, other);
        await using var current = new Service(typeof(Shop).Assembly.Location, shop);
        List<string> lines = [];
        foreach (var topic in new[] { InboxService.ThroughContext, InboxService.ThroughPublisher })
        {
            // The first backlog also waits for the start, which must not use up the warm-up.
            var count = 50;
            await MeasureAsync(topic, count, isReleaseFirst: true);
            for (var watch = Stopwatch.StartNew(); watch.Elapsed < WarmUp;)
            {
                var (old, now) = await MeasureAsync(topic, count, isReleaseFirst: true);
                count = Math.Max(50, (int)((old.Rate + now.Rate) / 2 * Round.TotalSeconds));
            }

            List<(Cost Old, Cost Now)> costs = [];
            for (var pair = 0; pair < pairs; pair++)
            {
                costs.Add(await MeasureAsync(topic, count, int.IsEvenInteger(pair)));
            }

            lines.Add($"Publishing through the {topic}, {pairs} pairs of {count} messages:");
            lines.Add(Compare("Messages a second", costs, cost => cost.Rate));
            lines.Add(Compare("CPU µs for a message", costs, cost => cost.CpuMicroseconds));
        }

        return string.Join('\n', lines);

        async Task<(Cost, Cost)> MeasureAsync(string topic, int count, bool isReleaseFirst)
        {
            var first = await (isReleaseFirst ? release : current).MeasureAsync(topic, count);
            var second = await (isReleaseFirst ? current : release).MeasureAsync(topic, count);
            return isReleaseFirst ? (first, second) : (second, first);
        }
    }

    /// <summary>Describes pairs of a baseline's figure and the figure to compare with it.</summary>
    public static string Compare(string name, string baseline, List<(double Old, double Now)> pairs)
    {
        double[] ratios = [.. pairs.Select(pair => pair.Now / pair.Old).Order()];
        var (outside, confidence) = FindInterval(ratios.Length);
        return $"  {name}: {Median(pairs.Select(pair => pair.Now)):F0}, and "
            + $"{Median(pairs.Select(pair => pair.Old)):F0} with {baseline}. "
            + $"Median ratio: {Median(ratios):F2}, from {ratios[outside]:F2} to "
            + $"{ratios[^(outside + 1)]:F2} with {confidence:P0} confidence.";
    }

    private static string Compare(
        string name, List<(Cost Old, Cost Now)> costs, Func<Cost, double> figure) =>
        Compare(name, "the release", costs.ConvertAll(p => (figure(p.Old), figure(p.Now))));

    private static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>
    /// Returns how many sorted values at each end lie outside the median's interval of at least
    /// 95%, if there are enough for one. The number of values below a median is binomial.
    /// </summary>
    private static (int Outside, double Confidence) FindInterval(int count)
    {
        var term = Math.Pow(0.5, count);
        var tail = term;
        for (var outside = 0; ; outside++, tail += term)
        {
            term *= (count - outside) / (outside + 1.0);
            if (tail + term > 0.025)
            {
                return (outside, 1 - (2 * tail));
            }
        }
    }

    private sealed record Cost(double Rate, double CpuMicroseconds);

    private sealed class Service(string program, Shop shop) : IAsyncDisposable
    {
        private readonly Process _process = Process.Start(new ProcessStartInfo(
            "dotnet", [program, InboxService.Command, shop.Connection, shop.PathOf("node")])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

        public async Task<Cost> MeasureAsync(string topic, int count)
        {
            var before = await ReadServerCpuAsync();
            await _process.StandardInput.WriteLineAsync($"{topic} {count}");
            var line = await _process.StandardOutput.ReadLineAsync()
                ?? throw new InvalidOperationException($"{program} has ended.");
            var times = Array.ConvertAll(
                line.Split(' '),
                ticks => new TimeSpan(long.Parse(ticks, CultureInfo.InvariantCulture)));
            var server = (await ReadServerCpuAsync())
                .Sum(each => (each.Value - before.GetValueOrDefault(each.Key)).TotalMicroseconds);
            var cpu = times[1].TotalMicroseconds + server;
            return new(count / times[0].TotalSeconds, cpu / count);
        }

        public async ValueTask DisposeAsync()
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        /// <summary>Work that moves to PostgreSQL must still count, so this adds its sessions.
        /// </summary>
        private async Task<Dictionary<int, TimeSpan>> ReadServerCpuAsync()
        {
            const string Sessions = """
                SELECT ARRAY(SELECT pid FROM pg_stat_activity WHERE datname = current_database()
                    AND backend_type = 'client backend' AND pid <> pg_backend_pid())
                """;
            Dictionary<int, TimeSpan> times = [];
            if (shop.Connection.StartsWith("Host=", StringComparison.Ordinal))
            {
                var ids = await PostgresServer.QueryAsync(shop.Connection, Sessions);
                foreach (var id in (int[])ids!)
                {
                    try
                    {
                        using var session = Process.GetProcessById(id);
                        times[id] = session.TotalProcessorTime;
                    }
                    catch (Exception e) when (e is ArgumentException or InvalidOperationException)
                    {
                        // The session has just ended.
                    }
                }
            }

            return times;
        }
    }
}
