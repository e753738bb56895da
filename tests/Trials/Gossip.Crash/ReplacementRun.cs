using System.Diagnostics;
using Gossip.Tests;
using static Gossip.Crash.ReplacementReport;

namespace Gossip.Crash;

/// <summary>
/// Replaces three nodes without volumes in turn, under load, as a rolling deployment does: it
/// starts an empty node, waits for <c>/readyz</c> only, and sends SIGTERM to the oldest node.
/// </summary>
internal sealed class ReplacementRun(int rounds, int megabytes, int rate, Action<string> note)
{
    /// <summary>The limit for one step. Only a run that fails waits so long.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private const int Nodes = 3;

    /// <summary>Messages count as lost or unhandled after this time without progress.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Nodes keep dialling those that have left, so no port is used twice.</summary>
    private readonly int[] _ports = Ports.Find((rounds + 1) * Nodes);

    private readonly NodeLog _log = new();
    private readonly List<ReplacedNode> _started = [];
    private readonly List<Task> _workers = [];
    private readonly List<TimeSpan> _timesToReady = [];
    private readonly List<TimeSpan> _timesToStop = [];
    private volatile ReplacedNode[] _serving = [];
    private int _readyTooEarly;
    private int _checks;
    private int _heldBuckets;

    /// <summary>Whether to ignore <c>/readyz</c>, which the checks must notice.</summary>
    public bool IsControl { get; init; }

    /// <summary>HOCON for the nodes that replace others. Otherwise all use the defaults.</summary>
    public string Settings { get; init; } = "";

    private ReplacementLoad Load => field ??= new(() => _serving);

    public async Task<ReplacementReport> RunAsync(CancellationToken stop)
    {
        var data = Directory.CreateTempSubdirectory("gossip-crash-");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await PrepareAsync(data, end.Token);
            await ReplaceUnderLoadAsync(data, end.Token);
            return await ReportAsync(stop);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(_workers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _started.ForEach(node => node.Dispose());
            data.Delete(recursive: true);
            Array.ForEach(_log.Alarms, note);
        }
    }

    /// <summary>Waits while a count falls, and returns what remains of it.</summary>
    private static async Task<int> DrainAsync(Func<Task<int>> count, CancellationToken stop)
    {
        var remaining = await count();
        for (var idle = Stopwatch.StartNew(); remaining > 0 && idle.Elapsed < Patience;)
        {
            await Task.Delay(ProbeInterval, TimeProvider.System, stop);
            var now = await count();
            if (now < remaining)
            {
                idle.Restart();
            }

            remaining = now;
        }

        return remaining;
    }

    private static async Task WaitUntilReadyAsync(
        ReplacedNode node, Func<Task> meanwhile, CancellationToken stop)
    {
        for (var waited = Stopwatch.StartNew(); !await node.IsReadyAsync(stop);)
        {
            if (waited.Elapsed > Deadline)
            {
                throw new TimeoutException($"A node was not ready within {Deadline}.");
            }

            await meanwhile();
            await Task.Delay(ProbeInterval, TimeProvider.System, stop);
        }
    }

    private async Task PrepareAsync(DirectoryInfo data, CancellationToken stop)
    {
        while (_serving.Length < Nodes)
        {
            var node = await StartNodeAsync(data, stop);
            _serving = [.. _serving, node];
        }

        foreach (var node in _serving)
        {
            await WaitUntilReadyAsync(node, () => Task.CompletedTask, stop);
        }

        await Load.FillAsync(megabytes, stop);
        await CountUnhandledAsync(stop);
        note($"The topic holds {megabytes} MB.");
    }

    private async Task<ReplacedNode> StartNodeAsync(DirectoryInfo data, CancellationToken stop)
    {
        var index = _started.Count;
        var node = await ReplacedNode.StartAsync(
            data.CreateSubdirectory($"node-{index + 1}"), _ports[index], _serving,
            index < Nodes ? "" : Settings, line => _log.Hear(index, line));
        _started.Add(node);
        _workers.Add(Load.WorkAsync(node, stop));
        return node;
    }

    private async Task ReplaceUnderLoadAsync(DirectoryInfo data, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var publishing = Load.KeepPublishingAsync(rate, end.Token);
        try
        {
            for (var number = 1; number <= rounds * Nodes; number++)
            {
                await ReplaceOldestAsync(data, stop);
                note($"Replacement {number}: ready after {_timesToReady[^1].TotalSeconds:F1} s, "
                    + $"the old node stopped in {_timesToStop[^1].TotalSeconds:F1} s.");
            }
        }
        finally
        {
            await end.CancelAsync();
            await publishing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A publisher or worker that failed has left the run without its load.
        await Task.WhenAll(_workers.Append(publishing).Where(task => task.IsFaulted));
    }

    private async Task ReplaceOldestAsync(DirectoryInfo data, CancellationToken stop)
    {
        var earlier = Load.Heads;
        var watch = Stopwatch.StartNew();
        var node = await StartNodeAsync(data, stop);
        if (!IsControl)
        {
            await WaitUntilReadyAsync(node, () => CheckCatchUpAsync(node, earlier, stop), stop);
        }

        _timesToReady.Add(watch.Elapsed);
        var oldest = _serving[0];
        _serving = [.. _serving, node];
        var isCaughtUp = node.HoldsAsync(earlier, stop);

        // The old node gets requests until it exits, so that some are retried on other nodes.
        watch.Restart();
        await oldest.TerminateAsync(stop);
        _timesToStop.Add(watch.Elapsed);
        _serving = _serving[1..];
        _readyTooEarly += await isCaughtUp ? 0 : 1;
    }

    /// <summary>
    /// Reads the buckets first: a node that is catching up afterwards was so at that time too. What
    /// it holds is checked as well as what it says.
    /// </summary>
    private async Task CheckCatchUpAsync(
        ReplacedNode node, KeyValuePair<string, long>[] earlier, CancellationToken stop)
    {
        var holdsBuckets = await node.HoldsBucketsAsync(stop);
        if (await node.IsCatchingUpAsync(stop) || !await node.HoldsAsync(earlier, stop))
        {
            _checks++;
            _heldBuckets += holdsBuckets ? 1 : 0;
        }
    }

    private Task<int> CountUnhandledAsync(CancellationToken stop) =>
        DrainAsync(() => Task.FromResult(Load.Unhandled), stop);

    private async Task<HashSet<string>> FindLostAsync(ReplacedNode node, CancellationToken stop)
    {
        var missing = Load.Acknowledged.ToHashSet();
        var after = 0L;
        await DrainAsync(ReadOnAsync, stop);
        return missing;

        async Task<int> ReadOnAsync()
        {
            while (await node.ReadAsync(after, stop) is { Entries.Length: > 0 } page)
            {
                missing.ExceptWith(page.Entries.SelectMany(entry => entry.Payloads)
                    .Select(payload => ReplacementLoad.NameOf(payload.Data)));
                after = page.Next;
            }

            return missing.Count;
        }
    }

    private async Task<ReplacementReport> ReportAsync(CancellationToken stop)
    {
        var unhandled = await CountUnhandledAsync(stop);
        var lost = await Task.WhenAll(_serving.Select(node => FindLostAsync(node, stop)));
        return new(_timesToReady.Count, megabytes)
        {
            Acknowledged = Load.Acknowledged.Count,
            AcknowledgedUnderLoad = Load.PublishTimes.Count,
            Lost = lost.SelectMany(names => names).Distinct().Count(),
            Unhandled = unhandled,
            Repeated = Load.Repeated,
            ReadyTooEarly = _readyTooEarly,
            ChecksWhileCatchingUp = _checks,
            HeldBucketsWhileCatchingUp = _heldBuckets,
            SecondsToReady = Durations.Of(_timesToReady),
            SecondsToStop = Durations.Of(_timesToStop),
            SecondsToAcknowledge = Durations.Of(Load.PublishTimes),
            SecondsUntilHandled = Durations.Of(Load.Waits),
        };
    }
}
