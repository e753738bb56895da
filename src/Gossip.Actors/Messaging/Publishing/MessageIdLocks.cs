namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Lets calls that have a message id in common take turns, so that only the first one writes the
/// message. A call locks all of its ids at once, which rules out a deadlock. Thread-safe.
/// </summary>
internal sealed class MessageIdLocks
{
    private readonly Lock _gate = new();

    /// <summary>The hashes of the locked ids, each with a task that ends with its lock.</summary>
    private readonly Dictionary<UInt128, Task> _locked = [];

    public async ValueTask<IDisposable> AcquireAsync(UInt128[] hashes, CancellationToken stop)
    {
        var holder = new Holder(this, hashes);
        while (TryAcquire(hashes, holder.Task) is { } other)
        {
            await other.WaitAsync(stop).ConfigureAwait(false);
        }

        return holder;
    }

    /// <summary>Locks all ids and returns null, or returns the task to wait for.</summary>
    private Task? TryAcquire(UInt128[] hashes, Task released)
    {
        lock (_gate)
        {
            foreach (var hash in hashes)
            {
                if (_locked.TryGetValue(hash, out var other))
                {
                    return other;
                }
            }

            Array.ForEach(hashes, hash => _locked[hash] = released);
            return null;
        }
    }

    private sealed class Holder(MessageIdLocks locks, UInt128[] hashes)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public void Dispose()
        {
            lock (locks._gate)
            {
                Array.ForEach(hashes, hash => locks._locked.Remove(hash));
            }

            SetResult();
        }
    }
}
