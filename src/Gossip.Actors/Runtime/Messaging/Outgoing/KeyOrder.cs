using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Orders a write with a key after all that other seats have committed, by catching up before it is
/// signed. The calls to a topic that begin meanwhile keep their places behind it. Thread-safe.
/// </summary>
internal sealed class KeyOrder(SeatCatchUp seats)
{
    /// <summary>Completes when the last call that waits in a topic has begun its write.</summary>
    private readonly ConcurrentDictionary<TopicId, Task> _last = new();
    private readonly Lock _gate = new();

    /// <summary>Returns whether a write must go through <see cref="WriteAsync"/>.</summary>
    public bool MustWait(TopicId topic, bool hasKey) =>
        hasKey ? seats.Covers(topic) : _last.ContainsKey(topic);

    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    public Task<T> WriteAsync<T>(
        TopicId topic, bool hasKey, Func<Task<T>> write, CancellationToken stop) =>
        WriteInTurnAsync(topic, hasKey, write, stop).ObserveFailure().WaitAsync(stop);

    /// <summary>A call that is canceled keeps its place, because later ones wait for it.</summary>
    private async Task<T> WriteInTurnAsync<T>(
        TopicId topic, bool hasKey, Func<Task<T>> write, CancellationToken stop)
    {
        // The next call continues on this thread, so that the writes can share one commit.
        var begun = new TaskCompletionSource();
        var previous = Enqueue(topic, begun.Task);
        Task<T> written;
        try
        {
            var caughtUp = hasKey ? seats.CatchUpAsync(topic) : Task.CompletedTask;
            await previous.ConfigureAwait(false);
            await caughtUp.ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            written = write();
        }
        finally
        {
            Dequeue(topic, begun.Task);
            begun.SetResult();
        }

        return await written.ConfigureAwait(false);
    }

    private Task Enqueue(TopicId topic, Task begun)
    {
        lock (_gate)
        {
            var previous = _last.GetValueOrDefault(topic, Task.CompletedTask);
            _last[topic] = begun;
            return previous;
        }
    }

    private void Dequeue(TopicId topic, Task begun)
    {
        lock (_gate)
        {
            _last.TryRemove(KeyValuePair.Create(topic, begun));
        }
    }
}
