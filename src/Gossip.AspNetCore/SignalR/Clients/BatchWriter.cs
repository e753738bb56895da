using System.Collections.Concurrent;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// Writes broadcasts to one client after another, in the background. The messages that a client
/// collects until its turn share a write to its socket, so the cost falls as the rate rises.
/// Thread-safe.
/// </summary>
internal sealed class BatchWriter
{
    private readonly ConcurrentQueue<LocalClient> _due = new();
    private int _unfinished;

    public void Schedule(LocalClient client)
    {
        _due.Enqueue(client);
        if (Interlocked.Increment(ref _unfinished) == 1)
        {
            _ = WriteAllAsync();
        }
    }

    private async Task WriteAllAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        do
        {
            _due.TryDequeue(out var client);
            client!.WriteBatch();
        }
        while (Interlocked.Decrement(ref _unfinished) > 0);
    }
}
