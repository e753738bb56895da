using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>
/// Peers that have reported that they can deliver this node's own entries. A waiting publish counts
/// each peer once, also after its connection has ended.
/// </summary>
internal sealed class ReplicationAcks(GossipOptions options, TimeProvider time)
{
    private readonly SemaphoreSlim _room = new(options.Sizes.PublishesMax);
    private readonly Lock _gate = new();
    private readonly Dictionary<(TopicId, LogId), Log> _logs = [];
    private bool _isStopped;

    /// <summary>Records which slots of a log a peer can deliver; head 0 removes its link.</summary>
    public void Claim(TopicId topic, LogId log, Link link, Did holder, long head, long first = 0)
    {
        lock (_gate)
        {
            var held = LogOf(topic, log);
            if (head == 0)
            {
                held.Claims.Remove(link);
                RemoveIfUnused(topic, log);
                return;
            }

            held.Claims[link] = (holder, first, head);
            held.Waiting.RemoveAll(wait => wait.Offer(holder, first, head));
        }
    }

    /// <summary>
    /// Returns the peers that hold an entry, as soon as there are enough or at the deadline.
    /// </summary>
    /// <remarks>
    /// The router is told that publishes wait, and which peers answer first. That happens under the
    /// lock, so that the signals keep their order.
    /// </remarks>
    public async Task<ImmutableArray<Did>> WaitAsync(
        TopicId topic, Dot dot, int peers, TimeSpan timeout, SignalRouter router,
        CancellationToken stop)
    {
        await _room.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var wait = Begin(topic, dot, peers, router);
            await wait.Done.WaitAsync(timeout, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var holders = End(topic, dot.Log, wait, router);
            stop.ThrowIfCancellationRequested();
            return holders;
        }
        finally
        {
            _room.Release();
        }
    }

    private Wait Begin(TopicId topic, Dot dot, int count, SignalRouter router)
    {
        var wait = new Wait(dot.Seq, count);
        lock (_gate)
        {
            var log = LogOf(topic, dot.Log);
            if (!log.Claims.Values.Any(c => wait.Offer(c.Holder, c.First, c.Head)))
            {
                log.Waiting.Add(wait);
            }

            if (_isStopped)
            {
                wait.GiveUp();
            }

            // Each request also lets all peers compete again for the first answer.
            if (log.AskedAt is not { } at || time.GetElapsedTime(at) >= AuthorHeads.AskInterval
                || (!log.Fastest.IsEmpty && count > log.Fastest.Length))
            {
                (log.AskedAt, log.Fastest) = (time.GetTimestamp(), []);
                router.Tell(new Signal.AcksAwaited(topic));
            }
        }

        return wait;
    }

    private ImmutableArray<Did> End(TopicId topic, LogId id, Wait wait, SignalRouter router)
    {
        lock (_gate)
        {
            var (log, holders) = (LogOf(topic, id), wait.Holders);
            log.Waiting.Remove(wait);
            if (wait.HasEnough && holders.Length >= log.Fastest.Length
                && !log.Waiting.Exists(other => other.Count > wait.Count)
                && !holders.SequenceEqual(log.Fastest))
            {
                log.Fastest = holders;
                router.Tell(new Signal.FastestPeersChanged(topic, holders));
            }

            RemoveIfUnused(topic, id);
            return holders;
        }
    }

    /// <summary>A node begins ever new logs in a memory topic.</summary>
    private void RemoveIfUnused(TopicId topic, LogId log)
    {
        if (_logs[(topic, log)] is { Claims.Count: 0, Waiting: [] })
        {
            _logs.Remove((topic, log));
        }
    }

    private Log LogOf(TopicId topic, LogId log)
    {
        if (!_logs.TryGetValue((topic, log), out var held))
        {
            _logs.Add((topic, log), held = new());
        }

        return held;
    }

    /// <summary>Ends all present and later waits with the peers known so far.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            foreach (var wait in _logs.Values.SelectMany(log => log.Waiting))
            {
                wait.GiveUp();
            }
        }
    }

    private sealed class Log
    {
        public SortedDictionary<Link, (Did Holder, long First, long Head)> Claims { get; } = [];

        public List<Wait> Waiting { get; } = [];

        /// <summary>When the peers were last told that publishes wait.</summary>
        public long? AskedAt { get; set; }

        /// <summary>The peers that the topic was last told to prefer.</summary>
        public ImmutableArray<Did> Fastest { get; set; } = [];
    }

    private sealed class Wait(long seq, int count)
    {
        private readonly TaskCompletionSource _done =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private readonly SortedSet<Did> _holders = [];

        public Task Done => _done.Task;

        public int Count => count;

        public bool HasEnough => _holders.Count >= count;

        public ImmutableArray<Did> Holders => [.. _holders];

        public void GiveUp() => _done.TrySetResult();

        /// <summary>Adds a peer; true when there are enough.</summary>
        public bool Offer(Did holder, long first, long head)
        {
            if (first <= seq && head >= seq && _holders.Add(holder) && _holders.Count == count)
            {
                _done.TrySetResult();
            }

            return HasEnough;
        }
    }
}
