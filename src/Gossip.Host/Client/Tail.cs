using Gossip.Host.Api;
using Gossip.Host.Commands;

namespace Gossip.Host.Client;

/// <summary>Start of a tail: after a cursor or, without one, with new payloads only.</summary>
internal sealed record TailStart(Cursor? After);

/// <summary>
/// Prints a topic's payloads once each, in the node's order; a broken stream resumes after the last
/// one printed. With a subscription the node stores the position, by whole entries: so the tail
/// ends only between two entries.
/// </summary>
internal sealed class Tail(
    Func<NodeClient> connect, string topic, SubscriptionCursor? cursor, Terminal terminal,
    long count, TimeProvider time)
{
    /// <summary>Positions until an acknowledgement is due; when idle, it is sent at once.</summary>
    private const int BehindMax = 1000;

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private Cursor? _last;
    private long _printed;
    private bool _isInsideEntry;

    private bool IsDone => _printed >= count && (cursor is null || !_isInsideEntry);

    /// <summary>Runs from the start given, else from the subscription or the first entry.</summary>
    public async Task RunAsync(TailStart? start, bool follows, CancellationToken stop)
    {
        using (var node = connect())
        {
            await node.JoinIfMayAsync(topic, terminal, stop);
            _last = await StartAsync(node, start, stop);
            if (!follows && cursor is null)
            {
                await ReadToEndAsync(node, stop);
                return;
            }
        }

        try
        {
            await new StreamRetry(terminal, time).RunAsync(
                ended => StreamAsync(follows, ended), () => _printed,
                () => _last is { } last ? $"resuming after {last}" : "trying again", stop);
        }
        finally
        {
            await AcknowledgeLastAsync();
        }
    }

    /// <summary>Finds the start; null: the subscription's position when reading begins.</summary>
    private async Task<Cursor?> StartAsync(
        NodeClient node, TailStart? start, CancellationToken stop)
    {
        Cursor? after = start is null
            ? null
            : start.After ?? Cursor.AfterEntry((await node.GetAsync(
                NodeClient.Path(topic), ApiJson.Shared.TopicShape, stop)).Position);
        if (cursor is null)
        {
            return after ?? Cursor.Start;
        }

        await cursor.OpenAsync(node, after?.After, stop);
        return after;
    }

    private async Task ReadToEndAsync(NodeClient node, CancellationToken stop)
    {
        while (!IsDone)
        {
            // A half-printed entry is read again: Covers leaves out what was printed.
            var last = _last!.Value;
            var page = await node.GetAsync(
                NodeClient.Path(topic, $"/entries?after={last.After}&limit=1000"),
                ApiJson.Shared.PageShape, stop);
            if (page.Entries.Length == 0)
            {
                return;
            }

            foreach (var item in page.Entries.SelectMany(ResponseMapper.Stream)
                .TakeWhile(_ => !IsDone))
            {
                if (!last.Covers(item.Position, item.Index))
                {
                    Take(item);
                }
            }

            if (!_isInsideEntry)
            {
                _last = Cursor.AfterEntry(Math.Max(page.Next, _last!.Value.Position));
            }
        }
    }

    private async Task<bool> StreamAsync(bool follows, CancellationToken stop)
    {
        using var node = connect();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await using var items = node.ReadAsync(
            cursor?.Stream ?? NodeClient.Path(topic, "/stream"), _last?.ToString(),
            ApiJson.Shared.StreamShape, ended.Token).GetAsyncEnumerator(ended.Token);
        var next = Task.FromResult(true);
        try
        {
            while (!IsDone)
            {
                next = items.MoveNextAsync().AsTask();
                if (cursor is not null && (!next.IsCompleted || cursor.Behind > BehindMax))
                {
                    var left = await cursor.AcknowledgeAsync(node, stop);
                    if (!follows && left == 0 && !next.IsCompleted)
                    {
                        return true;
                    }
                }

                if (!await next)
                {
                    return false;
                }

                Take(items.Current);
            }

            return true;
        }
        finally
        {
            if (IsDone || stop.IsCancellationRequested)
            {
                // Before the stream closes: the next reader continues after this position.
                await AcknowledgeLastAsync();
            }

            // An iterator must not be disposed while it moves.
            await ended.CancelAsync();
            await next.ContinueWith(
                static _ => { }, CancellationToken.None, TaskContinuationOptions.None,
                TaskScheduler.Default);
        }
    }

    private void Take(StreamShape item)
    {
        if (item.Missed is { } missed)
        {
            terminal.Note($"missed {missed.Count} entries: retention removed them before they were "
                + $"read; the oldest left is at position {missed.Oldest}");
        }

        if (item.Of > 0)
        {
            terminal.Print(terminal.IsJson
                ? ApiJson.Text(item)
                : item.Data is { } text ? text : item.Base64!);
            _printed++;
        }

        _last = new(item.Position, item.Index);
        _isInsideEntry = item.Index + 1 < item.Of;
        if (!_isInsideEntry)
        {
            _last = Cursor.AfterEntry(item.Position);
            cursor?.Write(item.Position);
        }
    }

    private async Task AcknowledgeLastAsync()
    {
        if (cursor is null or { Behind: 0 })
        {
            return;
        }

        try
        {
            using var late = new CancellationTokenSource(Grace, time);
            using var node = connect();
            await cursor.AcknowledgeAsync(node, late.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            terminal.Note($"the last {cursor.Behind} positions could not be acknowledged: they "
                + $"come again ({e.Message})");
        }
    }
}
