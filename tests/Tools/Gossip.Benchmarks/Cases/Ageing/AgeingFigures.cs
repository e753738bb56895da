using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>Gives a young or an aged cluster the same work, and measures what it costs.</summary>
internal sealed class AgeingFigures(AgeingCluster subject, Settings settings)
{
    public const string StoredBytes = "stored_bytes";
    public const string CatchUpCpu = "catch_up_cpu_ms";

    /// <summary>So slow that a group reports and stores its progress for each message.</summary>
    private static readonly TimeSpan GroupInterval = TimeSpan.FromMilliseconds(100);

    private readonly OrderedDictionary<string, double> _figures = [];

    private NodeCluster Cluster => subject.Cluster;

    private NodeProcess First => Cluster.Nodes[0];

    public async Task<OrderedDictionary<string, double>> MeasureAsync()
    {
        var stored = await First.AskAsync("stored");
        _figures["logs"] = (double)stored["logs"]!;
        _figures[StoredBytes] = (double)stored["bytes"]!;
        await MeasureCursorsAsync();
        await MeasureCatchUpAsync();
        await Task.Delay(TimeSpan.FromSeconds(settings.WarmUpSeconds), TimeProvider.System);
        await MeasureIdleAsync("idle");
        _figures["akka_members"] = (int)(await First.AskAsync("members"))["count"]!;
        await MeasurePublishesAsync();
        await MeasureGroupAsync();
        _figures["memory_bytes"] = Cluster.Processes.Max(Machine.MemoryBytes);
        _figures["heap_bytes"] = (await Cluster.AskAllAsync("heap")).Max(a => (long)a["bytes"]!);
        return _figures;
    }

    private async Task MeasureCursorsAsync()
    {
        foreach (var (number, cursor) in subject.Cursors)
        {
            var answers = await Cluster.AskAllAsync("resume", () => new()
            {
                ["cursor"] = cursor,
                ["number"] = number,
                ["last"] = subject.Messages,
            });
            foreach (var (outcome, count) in answers.SelectMany(answer => answer))
            {
                var figure = $"cursor_{outcome}";
                _figures[figure] = _figures.GetValueOrDefault(figure) + (int)count!;
            }
        }

        _figures["cursor_characters"] = subject.Cursors.Values.Max(cursor => cursor.Length);
    }

    private async Task MeasureCatchUpAsync()
    {
        using var newcomer = new Newcomer(Cluster.Folder);
        _figures[CatchUpCpu] = await newcomer.MeasureCatchUpAsync(First.Address, subject.Messages);
        var taken = await TakeAsync(() => newcomer.ReconnectAsync(First.Address));
        _figures["connection_wire_bytes"] = taken.WireBytes;
    }

    private async Task MeasureIdleAsync(string name)
    {
        var taken = await TakeAsync(
            () => Task.Delay(TimeSpan.FromSeconds(settings.Seconds), TimeProvider.System));
        _figures[$"{name}_wire_bytes_per_second"] = taken.WireBytes / taken.Seconds;
        _figures[$"{name}_cpu_ms_per_second"] = 1000 * taken.CpuSeconds / taken.Seconds;
    }

    private async Task MeasurePublishesAsync()
    {
        await subject.PublishAsync(0, (int)(settings.WarmUpSeconds * settings.Rate));
        var count = Math.Max(1, (int)(settings.Seconds * settings.Rate));
        await MeasurePublishesAsync("publish", count, operation: null);
        foreach (var operation in AgeingWorker.Operations)
        {
            await subject.PublishAsync(0, 1, operation);
            await MeasurePublishesAsync($"publish_and_{operation}", (count + 9) / 10, operation);
        }
    }

    private async Task MeasurePublishesAsync(string name, int count, string? operation)
    {
        await subject.WaitForAllAsync();
        var taken = await TakeAsync(() => subject.PublishAsync(0, count, operation));
        _figures[$"{name}_cpu_ms"] = 1000 * taken.CpuSeconds / count;
        if (operation is null or "round")
        {
            _figures[$"{name}_wire_bytes"] = (double)taken.WireBytes / count;
        }
    }

    private async Task MeasureGroupAsync()
    {
        await subject.WaitForAllAsync();
        await Cluster.AskAllAsync("join-group");
        await Cluster.AskAllAsync("wait-for-group");
        var count = (int)Math.Ceiling(settings.Seconds / GroupInterval.TotalSeconds);
        await FeedGroupAsync(count / 5);
        var taken = await TakeAsync(() => FeedGroupAsync(count));
        _figures["group_wire_bytes"] = (double)taken.WireBytes / count;
        _figures["group_disk_bytes"] = (double)taken.DiskBytes / count;
        _figures["group_cpu_ms"] = 1000 * taken.CpuSeconds / count;
        await Cluster.AskAllAsync("wait-for-group");
        await MeasureIdleAsync("idle_group");
    }

    private async Task FeedGroupAsync(int count)
    {
        using var timer = new PeriodicTimer(GroupInterval, TimeProvider.System);
        for (var i = 0; i < count; i++)
        {
            await subject.PublishAsync(i % Cluster.Nodes.Count, 1);
            await timer.WaitForNextTickAsync();
        }
    }

    private async Task<Taken> TakeAsync(Func<Task> work)
    {
        var usage = new Usage(Cluster.Processes, TimeProvider.System);
        await work();
        return usage.Stop();
    }
}
