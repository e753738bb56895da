using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Start of a tail: after a cursor or, without one, with new payloads only.</summary>
internal sealed record TailStart(ReadPosition? After);

/// <summary>
/// Prints the payloads of a named subscription. The node stores how far the reader of the output
/// has got, and a count ends the tail only between two entries.
/// </summary>
internal sealed class Tail(
    Func<NodeClient> connect, string topic, SubscriptionCursor cursor, Terminal terminal,
    long count, TimeProvider time)
{
    /// <summary>Payloads until an acknowledgement is due; when idle, it is sent at once.</summary>
    private const int BehindMax = 1000;

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Time between two checks of a pipe: a pipe does not signal that it was read.
    /// </summary>
    private static readonly TimeSpan PipeInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Time that a finished tail waits for a reader that has taken nothing. Such a reader may be
    /// waiting for the tail to exit; one that has begun to read gets all the time it needs.
    /// </summary>
    private static readonly TimeSpan FirstReadTimeout = TimeSpan.FromSeconds(30);

    private readonly TailOutput _output = new(terminal, terminal.OpenPipe());

    private ReadPosition? _last;
    private bool _isInsideEntry;

    public long Printed { get; private set; }

    /// <summary>The topic that each line of JSON names; null for none.</summary>
    public string? ShownTopic { get; init; }

    private bool IsDone => Printed >= count && !_isInsideEntry;

    /// <summary>Whether a tail that could end stops waiting for its reader. If so, it says why.
    /// </summary>
    public static bool GivesUpOn(TailOutput output, TimeSpan waited, Terminal terminal)
    {
        var givesUp = output.IsUntouched && waited > FirstReadTimeout;
        if (givesUp)
        {
            terminal.Note(
                $"nothing was read from the pipe for {FirstReadTimeout.TotalSeconds} s, so its "
                + "lines are not acknowledged and will be delivered again");
        }

        return givesUp;
    }

    /// <summary>Runs from the start given, or else from the subscription's position.</summary>
    public async Task RunAsync(TailStart? start, bool follows, CancellationToken stop)
    {
        using (var node = connect())
        {
            _last = await StartAsync(node, start, stop);
        }

        try
        {
            await new StreamRetry(terminal, time).RunAsync(
                ended => StreamAsync(follows, ended), () => Printed,
                () => _last is { } last ? $"resuming after {last}" : "trying again", stop);
        }
        finally
        {
            await AcknowledgeLastAsync();
        }
    }

    /// <summary>Finds the start; null: the subscription's position when reading begins.</summary>
    private async Task<ReadPosition?> StartAsync(
        NodeClient node, TailStart? start, CancellationToken stop)
    {
        ReadPosition? after = start is null
            ? null
            : start.After ?? ReadPosition.AfterEntry((await node.GetAsync(
                NodeClient.Path(topic), ApiJson.Shared.TopicShape, stop)).Position);
        await cursor.OpenAsync(node, after, stop);
        return after;
    }

    private async Task<bool> StreamAsync(bool follows, CancellationToken stop)
    {
        using var node = connect();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await using var items = node.ReadAsync(
            cursor.Stream, _last?.ToString(), ApiJson.Shared.StreamShape, ended.Token)
            .GetAsyncEnumerator(ended.Token);
        var next = Task.FromResult(true);
        try
        {
            while (!IsDone)
            {
                next = items.MoveNextAsync().AsTask();
                if ((!next.IsCompleted || cursor.Behind(_output) > BehindMax)
                    && await AcknowledgeUntilAsync(node, next, mayEnd: !follows, stop))
                {
                    return true;
                }

                if (!await next)
                {
                    return false;
                }

                Take(items.Current);
            }

            if (_output.HasUnread)
            {
                await AcknowledgeUntilAsync(node, next: null, mayEnd: true, stop);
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

    /// <summary>
    /// Acknowledges lines as the reader takes them, until it has all or the next item arrives.
    /// </summary>
    /// <returns>Whether the tail may end, and has nothing more to do.</returns>
    private async Task<bool> AcknowledgeUntilAsync(
        NodeClient node, Task? next, bool mayEnd, CancellationToken stop)
    {
        var begun = time.GetTimestamp();
        var left = await cursor.AcknowledgeAsync(node, _output, stop);
        while (_output.HasUnread && next is not { IsCompleted: true })
        {
            if (mayEnd && GivesUpOn(_output, time.GetElapsedTime(begun), terminal))
            {
                return true;
            }

            var pause = Task.Delay(PipeInterval, time, stop);
            await Task.WhenAny(pause, next ?? pause);
            stop.ThrowIfCancellationRequested();
            _output.Refresh();
            if (cursor.Behind(_output) > 0)
            {
                left = await cursor.AcknowledgeAsync(node, _output, stop);
            }
        }

        return mayEnd && left == 0 && next is not { IsCompleted: true };
    }

    private void Take(StreamShape item)
    {
        _isInsideEntry = item.Index + 1 < item.Of;
        _last = _isInsideEntry
            ? new(item.Position, item.Index)
            : ReadPosition.AfterEntry(item.Position);
        var line = TailOutput.LineOf(item with { Topic = ShownTopic }, terminal);
        _output.Write(line, _last.Value);
        Printed += line is null ? 0 : 1;
    }

    private async Task AcknowledgeLastAsync()
    {
        _output.Refresh();
        if (cursor.Behind(_output) == 0)
        {
            return;
        }

        try
        {
            using var late = new CancellationTokenSource(Grace, time);
            using var node = connect();
            await cursor.AcknowledgeAsync(node, _output, late.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            terminal.Note(
                $"could not acknowledge the last {Plural.Messages(cursor.Behind(_output))}, which "
                + $"will be delivered again ({e.Message})");
        }
    }
}
