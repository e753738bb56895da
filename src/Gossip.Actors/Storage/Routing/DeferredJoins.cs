namespace Gossip.Actors.Storage.Routing;

/// <summary>
/// Lets a caller that does not need the store go on while the store fails or hangs, and finishes
/// the caller's join later, so that a restart still remembers the topic. Thread-safe.
/// </summary>
internal sealed class DeferredJoins(TimeProvider time)
{
    /// <summary>Enough for a busy store, and a small part of a request's default timeout.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<TopicId, Deferred> _deferred = [];
    private readonly Pulse _additions = new();

    /// <summary>Completes when <see cref="FinishAllAsync"/> has new work.</summary>
    public Task NextAddition => _additions.Next;

    /// <summary>Runs a join that can be repeated. Returns false if it was deferred.</summary>
    public async Task<bool> TryJoinAsync(TopicId topic, Func<Task> join, CancellationToken stop)
    {
        TimeSpan patience;
        lock (_gate)
        {
            if (_deferred.ContainsKey(topic))
            {
                return false;
            }

            // Only the first caller of an outage waits for the store.
            patience = _deferred.Count == 0 ? Patience : TimeSpan.Zero;
        }

        var attempt = join().ObserveFailure();
        try
        {
            await attempt.WaitAsync(patience, time, stop).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is TimeoutException || IsOfStore(e))
        {
            lock (_gate)
            {
                _deferred.TryAdd(topic, new(topic, join) { Attempt = attempt });
            }

            _additions.Beat();
            return false;
        }
    }

    /// <summary>Stops repeating a join. Returns false if it was not deferred.</summary>
    public bool Cancel(TopicId topic)
    {
        lock (_gate)
        {
            return _deferred.Remove(topic);
        }
    }

    /// <summary>Returns when a topic's join is no longer deferred.</summary>
    /// <exception cref="StoreException">It still cannot be stored.</exception>
    public async Task FinishAsync(TopicId topic, CancellationToken stop)
    {
        if (Attempt(() => _deferred.GetValueOrDefault(topic)) is { } deferred)
        {
            await deferred.Attempt.WaitAsync(stop).ConfigureAwait(false);
            Remove(deferred);
        }
    }

    /// <summary>Finishes the deferred joins in their order, and throws the first failure.</summary>
    public async Task FinishAllAsync(CancellationToken stop)
    {
        while (Attempt(() => _deferred.Values.FirstOrDefault()) is { } first)
        {
            try
            {
                await first.Attempt.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (Exception e) when (!IsOfStore(e))
            {
                // Such a join would never succeed, and must not hold up the others.
                Remove(first);
                throw;
            }

            Remove(first);
        }
    }

    private static bool IsOfStore(Exception e) =>
        e is StoreException or GossipException { InnerException: StoreException };

    /// <summary>An attempt begins under the lock, so none begins after a cancellation.</summary>
    private Deferred? Attempt(Func<Deferred?> choose)
    {
        lock (_gate)
        {
            var chosen = choose();
            if (chosen is { Attempt.IsFaulted: true })
            {
                chosen.Attempt = chosen.Join().ObserveFailure();
            }

            return chosen;
        }
    }

    /// <summary>The topic may have been left and joined again meanwhile.</summary>
    private void Remove(Deferred ended)
    {
        lock (_gate)
        {
            if (_deferred.GetValueOrDefault(ended.Topic) == ended)
            {
                _deferred.Remove(ended.Topic);
            }
        }
    }

    private sealed record Deferred(TopicId Topic, Func<Task> Join)
    {
        public required Task Attempt { get; set; }
    }
}
