using System.Collections.Concurrent;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// Writes broadcasts to one client after another, in the background. The messages that a client
/// collects until its turn share a write to its socket, so the cost falls as the rate rises.
/// Thread-safe.
/// </summary>
internal sealed class BatchWriter
{
    private readonly ConcurrentQueue<Action> _due = new();
    private int _unfinished;

    /// <summary>Completes when the batches so far have had their turn. No client can delay that.
    /// </summary>
    public Task FlushAsync()
    {
        var flushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Schedule(flushed.SetResult);
        return flushed.Task;
    }

    /// <summary>Queues a step, which must neither wait nor throw.</summary>
    public void Schedule(Action step)
    {
        _due.Enqueue(step);
        if (Interlocked.Increment(ref _unfinished) == 1)
        {
            _ = WriteAllAsync();
        }
    }

    private async Task WriteAllAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (WriteRound())
        {
            // The connections send this round first, and meanwhile the next batches grow.
            await Task.Yield();
        }
    }

    /// <summary>Returns whether further steps have become due.</summary>
    private bool WriteRound()
    {
        var steps = Volatile.Read(ref _unfinished);
        for (var i = 0; i < steps; i++)
        {
            _due.TryDequeue(out var step);
            step!();
        }

        return Interlocked.Add(ref _unfinished, -steps) > 0;
    }
}
