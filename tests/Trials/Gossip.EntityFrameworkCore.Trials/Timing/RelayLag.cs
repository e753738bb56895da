using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>Measures how far the relay is behind its callers in one round.</summary>
internal sealed class RelayLag
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<int, long> _committedAt = [];
    private readonly ConcurrentDictionary<int, long> _readAt = [];
    private int _unpublishedMax;
    private int _rowsMax;

    public void NoteCommit(Order order) => _committedAt[order.Number] = Stopwatch.GetTimestamp();

    /// <summary>Watches until the callers have stopped and all their messages are read.</summary>
    public async Task WatchAsync(Shop shop, GossipNode node, Func<Task> runCallers)
    {
        using var stop = new CancellationTokenSource();
        var end = await node.ResolveStartAsync("orders", StartAt.Now);
        var reading = ReadAsync(end.FromPosition);
        var callers = runCallers();
        await using var db = shop.Open();
        while (!callers.IsCompleted || _readAt.Count < _committedAt.Count)
        {
            await (reading.IsFaulted ? reading : Task.CompletedTask);
            _unpublishedMax = Math.Max(_unpublishedMax, _committedAt.Count - _readAt.Count);
            _rowsMax = Math.Max(_rowsMax, await db.Outbox.CountAsync());
            await Task.Delay(SampleInterval, TimeProvider.System);
        }

        await callers;
        await stop.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task ReadAsync(StartAt start)
        {
            var options = new SubscribeOptions { Start = start };
            await foreach (var order in node.SubscribeAsync<Order>("orders", options, stop.Token))
            {
                _readAt[order.Value.Number] = Stopwatch.GetTimestamp();
            }
        }
    }

    public override string ToString()
    {
        var times = _committedAt
            .Select(commit => Stopwatch.GetElapsedTime(commit.Value, _readAt[commit.Key]))
            .Select(time => time.TotalMilliseconds).Order().ToList();
        return $"From commit to reader: median {times[times.Count / 2]:F0} ms, "
            + $"99th percentile {times[times.Count * 99 / 100]:F0} ms, longest {times[^1]:F0} ms. "
            + $"At most {_unpublishedMax} unpublished messages and {_rowsMax} rows.";
    }
}
