using System.Runtime.InteropServices;
using Gossip.Actors.Protocol.AntiEntropy.Sets;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// What does each method of set reconciliation send, and how much CPU do both sides take? The
/// sets are of entries, or of logs, where one that lacks its last ten entries differs.
/// </summary>
internal sealed class Reconcile : ICase
{
    private const int EntriesPerLog = 100;
    private const int MissingPerLog = 10;

    private static readonly int[] Entries = [1_000, 10_000, 100_000, 1_000_000];
    private static readonly int[] Differences = [1, 10, 100, 1_000, 10_000, 100_000];

    public Task RunAsync(Settings settings, Report report)
    {
        var random = new Random(1);
        var warmUp = new Sets(random, 10_000, 100, isBalanced: true);
        for (var i = 0; i < 50; i++)
        {
            Reconcilers.All.ToList().ForEach(method => Measure(method, warmUp));
        }

        foreach (var entries in settings.Count is { } count ? [count] : Entries)
        {
            foreach (var differences in Differences.Where(d => d <= entries / 10))
            {
                foreach (var isBalanced in new[] { false, true })
                {
                    Run(random, entries, differences, isBalanced, report);
                }
            }
        }

        return Task.CompletedTask;
    }

    private static void Run(
        Random random, int entries, int differences, bool isBalanced, Report report)
    {
        var logs = Math.Max(1, entries / EntriesPerLog);
        var ofEntries = new Sets(random, entries, differences, isBalanced);

        // Both sides have a digest of a log that differs, whoever lacks the entries.
        var logsDiffering = Math.Max(1, differences / MissingPerLog);
        var ofLogs = new Sets(random, logs, 2 * logsDiffering, isBalanced: true);
        var ofLogsShort = new Sets(
            random, logs, 2 * logsDiffering, isBalanced: true, isShort: true);

        foreach (var method in Reconcilers.All)
        {
            var sets = method.TakesShortElements ? ofLogsShort : ofLogs;
            Add(method.Name, "entries", differences, Measure(method, ofEntries), ofEntries);
            Add(method.Name, "logs", logsDiffering, Measure(method, sets), sets);
        }

        Add("clock", "logs", logsDiffering, ShownDigests.Measure(random, logs), ofLogs);

        void Add(
            string method, string kind, int differing,
            (long Bytes, int Messages, double Milliseconds) taken, Sets sets) => report.Add(new()
            {
                ["case"] = "reconcile",
                ["method"] = method,
                ["elements"] = kind,
                ["entries"] = entries,
                ["authors"] = logs,
                ["differences"] = differences,
                ["elements_differing"] = differing,
                ["pattern"] = isBalanced ? "balanced" : "one-sided",
                ["wire_bytes"] = taken.Bytes,
                ["round_trips"] = (taken.Messages + 1) / 2,
                ["cpu_ms"] = Math.Round(taken.Milliseconds, 3),
                ["floor_bytes"] = (long)Math.Ceiling(sets.FloorBytes),
            });
    }

    /// <summary>CPU of both sides, which take turns on this thread.</summary>
    private static (long Bytes, int Messages, double Milliseconds) Measure(
        IReconciler method, Sets sets)
    {
        var start = ThreadTime.Nanoseconds();
        IReconciliation[] sides =
        [
            method.Start(sets.A, 1, double.PositiveInfinity),
            method.Start(sets.B, 1, double.PositiveInfinity),
        ];
        var (bytes, messages) = (0L, 0);
        for (var step = sides[0].Begin(); !step.Message.IsEmpty; messages++)
        {
            bytes += step.Message.Length;
            step = sides[(messages + 1) % 2].Take(step.Message.Span);
            if (step.Outcome is ReconciliationOutcome.TooDifferent gaveUp)
            {
                throw new BenchmarkException($"{method.Name} gave up: {gaveUp.Reason}.");
            }
        }

        return (bytes, messages, (ThreadTime.Nanoseconds() - start) / 1e6);
    }

    private sealed class Sets
    {
        public Sets(
            Random random, int elements, int differences, bool isBalanced, bool isShort = false)
        {
            var onlyB = isBalanced ? differences / 2 : 0;
            var onlyA = differences - onlyB;
            var drawn = new UInt128[elements + onlyB];
            random.NextBytes(MemoryMarshal.AsBytes(drawn.AsSpan()));
            drawn = isShort ? [.. drawn.Select(element => (UInt128)(ulong)element)] : drawn;
            A = ElementSet.Of(drawn[..elements], isShort);
            B = ElementSet.Of(drawn[onlyA..], isShort);
            FloorBytes = BytesToChoose(onlyA, A.Count) + BytesToChoose(onlyB, B.Count);
        }

        public ElementSet A { get; }

        public ElementSet B { get; }

        /// <summary>
        /// Each side learns which of its elements the other lacks. No method can tell it in less.
        /// </summary>
        public double FloorBytes { get; }

        private static double BytesToChoose(int chosen, int from) => Enumerable.Range(0, chosen)
            .Sum(i => Math.Log2((from - i) / (double)(chosen - i))) / 8;
    }
}
