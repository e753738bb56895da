using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Fills one topic, then restarts a node, replaces it, reads from the start and lets retention
/// halve the topic. Each phase reports the memory of both nodes and the pauses of their publishers.
/// </summary>
internal sealed class LargeTopic : ICase
{
    private const int DefaultCallers = 1024;

    /// <summary>The messages of one request to the writer, which must not time out.</summary>
    private const int SeriesMessagesMax = 100_000;

    /// <summary>Two copies, a tenth more after retention, and the overhead of the tables.</summary>
    private const double DiskFactor = 2.6;

    /// <summary>Retention deletes whole entries, which have up to 1 MiB.</summary>
    private const int OvershootBytesMax = 2 * 1024 * 1024;

    private static readonly string[] Parts = ["restart", "replace", "read", "retention"];

    private Settings _settings = null!;
    private Report _report = null!;
    private LargeTopicNodes _nodes = null!;

    private long Bytes => (long)(_settings.Gigabytes * 1e9);

    public async Task RunAsync(Settings settings, Report report)
    {
        (_settings, _report) = (settings, report);
        CheckSettings();
        using var nodes = _nodes = new(settings);
        await nodes.StartAsync();
        await TakeFiguresAsync();
        foreach (var bytes in new[] { Bytes / 10, Bytes })
        {
            await MeasureAsync("fill", _ => FillAsync(bytes));
            if (Runs("restart"))
            {
                await MeasureAsync("restart", row => RestartAsync(row, isKilled: false));
                await MeasureAsync("restart-after-kill", row => RestartAsync(row, isKilled: true));
            }
        }

        if (Runs("replace"))
        {
            await nodes.RemoveReplicaAsync();
            await MeasureAsync("replace", StartReplicaAsync);
        }

        // Only reading finds a lost message, so it is part of every run.
        await MeasureAsync("read", row => ReadAsync(row, isTrimmed: false));
        if (Runs("retention"))
        {
            await HalveAsync();
        }
    }

    private void CheckSettings()
    {
        if (_settings.Only.Except(Parts).FirstOrDefault() is { } unknown)
        {
            throw new BenchmarkException(
                $"large-topic has no part '{unknown}'. Its parts are {string.Join(", ", Parts)}.");
        }

        if (!(_settings.Gigabytes > 0))
        {
            throw new BenchmarkException("--gigabytes takes a size above 0.");
        }

        var folder = Directory.CreateDirectory(_settings.Directory).FullName;
        var free = new DriveInfo(folder).AvailableFreeSpace / 1e9;
        var needed = (DiskFactor * _settings.Gigabytes) + 1;
        if (free < needed)
        {
            throw new BenchmarkException(
                $"A topic of {_settings.Gigabytes} GB needs {needed:0.0} GB in '{folder}', but "
                + $"only {free:0.0} GB are free. Lower --gigabytes, or choose another disk with "
                + "--data.");
        }
    }

    private bool Runs(string part) => _settings.Only is [] || _settings.Only.Contains(part);

    /// <summary>Publishes until the writer stores this much, and waits for the replica.</summary>
    private async Task FillAsync(long bytes)
    {
        while (bytes - await StoredBytesAsync(_nodes.Writer) is > 0 and var missing)
        {
            await _nodes.PublishAsync(
                (int)Math.Clamp(missing / _settings.Size, 1, SeriesMessagesMax),
                _settings.Concurrency ?? DefaultCallers);
        }

        await _nodes.WaitForCopyAsync(_nodes.Writer, _nodes.Replica);
    }

    private async Task RestartAsync(JsonObject row, bool isKilled)
    {
        await _nodes.EndReplicaAsync(isKilled);
        await StartReplicaAsync(row);
    }

    private async Task StartReplicaAsync(JsonObject row)
    {
        await _nodes.StartReplicaAsync();
        row["start_seconds"] = Math.Round(_nodes.Replica.ReadySeconds, 2);
        await _nodes.WaitForCopyAsync(_nodes.Writer, _nodes.Replica);
    }

    private async Task ReadAsync(JsonObject row, bool isTrimmed) =>
        row["messages_read"] = await _nodes.VerifyAsync(isTrimmed);

    /// <summary>Gives the replica a quota, and then publishes into the freed space.</summary>
    private async Task HalveAsync()
    {
        var stored = await StoredBytesAsync(_nodes.Replica);
        var quota = stored / 2;
        var diskBefore = await DiskBytesAsync();
        await _nodes.EndReplicaAsync(isKilled: false);
        await _nodes.StartReplicaAsync(quota);
        await TakeFiguresAsync();

        // The steady publishers keep the topic slightly above its quota between two sweeps.
        await MeasureAsync("retention", _ => _nodes.WaitForQuotaAsync(quota + (quota / 100)));
        if (await StoredBytesAsync(_nodes.Replica) is var left && left < quota - OvershootBytesMax)
        {
            throw new BenchmarkException($"Retention has left only {left} of {quota} bytes.");
        }

        await MeasureAsync(
            "refill",
            async _ => await FillAsync(await StoredBytesAsync(_nodes.Writer) + (stored / 10)));
        if (await DiskBytesAsync() - diskBefore is var growth && growth > stored / 20)
        {
            throw new BenchmarkException(
                $"The replica uses {growth} bytes more than before retention, so the space of "
                + "deleted messages was neither returned nor reused.");
        }

        await MeasureAsync("read-after-retention", row => ReadAsync(row, isTrimmed: true));
    }

    private async Task MeasureAsync(string phase, Func<JsonObject, Task> work)
    {
        var row = new JsonObject { ["case"] = "large-topic", ["phase"] = phase };
        var start = TimeProvider.System.GetTimestamp();
        await work(row);
        row["seconds"] = Math.Round(TimeProvider.System.GetElapsedTime(start).TotalSeconds, 1);
        var topic = await _nodes.DescribeAsync(_nodes.Replica);
        foreach (var name in new[] { "messages", "entries", "bytes" })
        {
            row[name] = (long)topic[name]!;
        }

        row["disk_bytes"] = await DiskBytesAsync();
        foreach (var (name, value) in await TakeFiguresAsync())
        {
            row[name] = value;
        }

        _report.Add(row);
    }

    /// <summary>Returns the figures of both nodes since the last call.</summary>
    private async Task<List<(string Name, JsonNode Value)>> TakeFiguresAsync()
    {
        var all = new List<(string, JsonNode)>();
        foreach (var node in new[] { _nodes.Writer, _nodes.Replica })
        {
            all.AddRange((await node.AskAsync("figures")).Select(figure =>
                ($"{Path.GetFileName(node.Directory)}_{figure.Key}", figure.Value!.DeepClone())));
        }

        return all;
    }

    private async Task<long> StoredBytesAsync(NodeProcess node) =>
        (long)(await _nodes.DescribeAsync(node))["bytes"]!;

    /// <summary>
    /// Returns the space that the replica's files occupy, without the write-ahead log. Their
    /// lengths would include the holes that retention makes.
    /// </summary>
    private async Task<long> DiskBytesAsync()
    {
        using var du = Process.Start(new ProcessStartInfo(
            "du", ["--summarize", "--block-size=1", "--exclude=*-wal", _nodes.Replica.Directory])
        {
            RedirectStandardOutput = true,
        })!;
        var output = await du.StandardOutput.ReadToEndAsync();
        return long.Parse(output.Split('\t')[0], CultureInfo.InvariantCulture);
    }
}
