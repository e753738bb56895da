using System.Collections.Concurrent;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The queues in which the publishes to a topic of a shared database wait until the node has caught
/// up with that database. Only a write with a key needs this, so that it follows the writes of that
/// key that other seats have committed. Later publishes wait behind it to keep their order.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The calls that arrive during a commit share one catch-up, and then one commit. If each caught up
/// at once, callers in a loop would stay in two groups that wait for each other's commits.
/// </remarks>
internal sealed class KeyOrder(NodeFacts facts, PublishAccumulator accumulator)
{
    /// <summary>Has a topic until all its calls have begun their writes.</summary>
    private readonly ConcurrentDictionary<TopicId, List<Call>> _waiting = new();
    private readonly Lock _gate = new();

    /// <summary>Returns whether a write must go through <see cref="WriteAsync"/>.</summary>
    public bool MustWait(TopicId topic, bool hasKey) =>
        hasKey ? facts.FollowsSiblings(topic) : _waiting.ContainsKey(topic);

    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    public async Task<T> WriteAsync<T>(
        TopicId topic, bool hasKey, Func<Task<T>> write, CancellationToken stop)
    {
        var call = new Call(hasKey, write, stop);
        if (Enqueue(topic, call))
        {
            _ = ServeAsync(topic);
        }

        var written = (Task<T>)await call.Begun.WaitAsync(stop).ConfigureAwait(false);
        return await written.ConfigureAwait(false);
    }

    /// <summary>Returns whether the call is the only one of its topic.</summary>
    private bool Enqueue(TopicId topic, Call call)
    {
        lock (_gate)
        {
            var isFirst = !_waiting.TryGetValue(topic, out var calls);
            (calls ?? (_waiting[topic] = [])).Add(call);
            return isFirst;
        }
    }

    /// <summary>It cannot fail, because every failure goes to the calls that it concerns.</summary>
    private async Task ServeAsync(TopicId topic)
    {
        do
        {
            await accumulator.WaitForAnswerAsync(topic).ConfigureAwait(false);
            var calls = TakeAll(topic);
            var caughtUp = calls.Exists(call => call.HasKey)
                ? facts.Siblings!.CatchUpAsync(topic)
                : Task.CompletedTask;
            await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            accumulator.Gather(topic, () => calls.ForEach(call => call.Begin(caughtUp)));
        }
        while (!TryEnd(topic));
    }

    private List<Call> TakeAll(TopicId topic)
    {
        lock (_gate)
        {
            var calls = _waiting[topic];
            _waiting[topic] = [];
            return calls;
        }
    }

    private bool TryEnd(TopicId topic)
    {
        lock (_gate)
        {
            return _waiting[topic].Count == 0 && _waiting.TryRemove(topic, out _);
        }
    }

    private sealed class Call(bool hasKey, Func<Task> write, CancellationToken stop)
    {
        /// <summary>It has the caller's trace and its running handler.</summary>
        private readonly ExecutionContext? _context = ExecutionContext.Capture();

        private readonly TaskCompletionSource<Task> _begun =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasKey => hasKey;

        /// <summary>Completes with the write's own task.</summary>
        public Task<Task> Begun => _begun.Task.ObserveFailure();

        public void Begin(Task caughtUp)
        {
            try
            {
                stop.ThrowIfCancellationRequested();
                if (hasKey && !caughtUp.IsCompletedSuccessfully)
                {
                    _begun.SetException(caughtUp.Exception?.InnerException ?? CallErrors.Stopped);
                }
                else if (_context is null)
                {
                    Write();
                }
                else
                {
                    ExecutionContext.Run(_context, _ => Write(), state: null);
                }
            }
#pragma warning disable CA1031 // Not swallowed: the caller gets it.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _begun.SetException(e);
            }
        }

        private void Write() => _begun.SetResult(write().ObserveFailure());
    }
}
