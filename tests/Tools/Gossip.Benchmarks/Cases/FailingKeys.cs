using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures how much the keys that fail delay the others, while workers are replaced and killed.
/// The run without failures replaces and kills them at the same points of the work.
/// </summary>
internal sealed class FailingKeys : ICase
{
    private const int Backlog = 100_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    /// <summary>While only the failing keys are left, a worker ends once in this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public async Task RunAsync(Settings settings, Report report)
    {
        for (var pair = 0; pair < settings.Repetitions; pair++)
        {
            var healthy = await MeasureAsync(settings, hasOutage: false);
            report.Add(healthy);
            var failing = await MeasureAsync(settings, hasOutage: true);
            failing["ratio"] = Math.Round(
                (double)failing["others_seconds"]! / (double)healthy["others_seconds"]!, 2);
            report.Add(failing);
        }
    }

    private static async Task<JsonObject> MeasureAsync(Settings settings, bool hasOutage)
    {
        var time = TimeProvider.System;
        var keys = Math.Max(2, (settings.Count ?? Backlog) / KeyLedger.MessagesPerKey);
        var total = keys * KeyLedger.MessagesPerKey;
        var all = Enumerable.Range(0, keys).ToList();
        var others = all.FindAll(key => !KeyLedger.CanFail(key));
        using var cluster = new NodeCluster(settings);
        using var ledger = new KeyLedger(cluster.Folder, keys) { IsOutage = hasOutage };
        await cluster.AddAsync(settings.Nodes, FailingKeysWorker.Command);
        await cluster.Nodes[0].AskAsync(
            "fill", new() { ["keys"] = keys, ["size"] = settings.Size });
        await UntilAllAsync(status => (long)status["messages"]! >= total);
        await cluster.AskAllAsync("join", () => new() { ["keys"] = keys });

        await UntilHandledAsync(others, 0.001);
        var (began, ends) = (time.GetTimestamp(), 0);
        var finished = TimeOthersAsync();
        foreach (var part in new[] { 0.2, 0.5 })
        {
            await UntilHandledAsync(others, part);
            await EndWorkerAsync();
        }

        var seconds = await finished;
        while (hasOutage && Left() > TimeSpan.Zero)
        {
            await Task.Delay(new[] { Left(), Interval }.Min().Duration(), time);
            await (Left() > Interval / 2 ? EndWorkerAsync() : Task.CompletedTask);
        }

        var (outage, mended) = (time.GetElapsedTime(began), time.GetTimestamp());
        ledger.IsOutage = false;
        await UntilHandledAsync(all, 1);
        var recovery = time.GetElapsedTime(mended);
        await UntilAllAsync(status => (long?)status["lag"] == 0);
        if ((await cluster.AskAllAsync("status")).Any(s => (long)s["dead_letters"]! > 0))
        {
            throw new BenchmarkException("A message became a dead letter.");
        }

        return new()
        {
            ["case"] = "failing-keys",
            ["failing_keys"] = hasOutage ? keys - others.Count : 0,
            ["others_seconds"] = Math.Round(seconds, 3),
            ["outage_seconds"] = hasOutage ? Math.Round(outage.TotalSeconds) : 0,
            ["recovery_seconds"] = Math.Round(recovery.TotalSeconds, 1),
            ["workers_ended"] = ends,
            ["failed_attempts"] = ledger.Failures,
            ["duplicates"] = ledger.Repeats,
        };

        TimeSpan Left() => TimeSpan.FromSeconds(settings.Seconds) - time.GetElapsedTime(began);

        async Task<double> TimeOthersAsync()
        {
            await UntilHandledAsync(others, 1);
            return time.GetElapsedTime(began).TotalSeconds;
        }

        Task UntilHandledAsync(List<int> some, double part) => NodeCluster.UntilAsync(
            () => Task.FromResult(ledger.OutOfOrder > 0
                ? throw new BenchmarkException("A message ran before an earlier one of its key.")
                : some.Sum(ledger.HandledOf) >= part * some.Count * KeyLedger.MessagesPerKey),
            Deadline,
            "Not all messages were handled.");

        Task UntilAllAsync(Predicate<JsonObject> isDone) => NodeCluster.UntilAsync(
            async () => Array.TrueForAll(await cluster.AskAllAsync("status"), isDone),
            Deadline,
            "The nodes did not catch up.");

        // In turn, a node is replaced by one with an empty disk, and one is killed and restarted.
        async Task EndWorkerAsync()
        {
            var (index, isKilled) = (ends % settings.Nodes, ends++ % 2 == 1);
            await UntilAllAsync(status => (long)status["messages"]! >= total);
            await cluster.EndAsync(index, isKilled);
            await (isKilled
                ? cluster.RestartAsync(index, 0, null, FailingKeysWorker.Command)
                : cluster.ReplaceAsync(index, FailingKeysWorker.Command, NodeCluster.AnyPort));
            await cluster.Nodes[index].AskAsync("join", new() { ["keys"] = keys });
        }
    }
}
