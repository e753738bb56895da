using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Admits one reader at a time to a named subscription, since readers share its position.
/// </summary>
internal sealed class SubscriptionReaders(TimeProvider time)
{
    /// <summary>
    /// Time to wait for the last reader to leave. A reader that was killed and restarts at once
    /// finds its old connection still closing; .NET's HTTP client takes 2 s after its user left the
    /// stream.
    /// </summary>
    private static readonly TimeSpan LeaveTime = TimeSpan.FromSeconds(4);

    /// <summary>A client that reads for a moment and then disconnects is still in use.</summary>
    private static readonly TimeSpan UseTime = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(TopicId Topic, string Name), Lease> _leases = new();
    private readonly ConcurrentDictionary<TopicId, ConcurrentDictionary<string, long>> _usedAt = [];

    public void NoteUse((TopicId Topic, string Name) subscription) =>
        _usedAt.GetOrAdd(subscription.Topic, _ => new())[subscription.Name] = time.GetTimestamp();

    /// <summary>Lists the subscriptions of a topic that have a reader, or had one lately.</summary>
    public ICollection<string> ListUsed(TopicId topic)
    {
        if (!_usedAt.TryGetValue(topic, out var used))
        {
            return [];
        }

        used.Where(use => time.GetElapsedTime(use.Value) > UseTime)
            .Where(use => !_leases.ContainsKey((topic, use.Key)))
            .ToList().ForEach(use => used.TryRemove(use));
        return used.Keys;
    }

    public ReaderProgress? ProgressOf((TopicId, string) subscription) =>
        _leases.GetValueOrDefault(subscription)?.Progress;

    public SubscriptionReader? Of((TopicId, string) subscription) =>
        _leases.GetValueOrDefault(subscription)?.Reader;

    /// <exception cref="GossipException">
    /// subscription-taken: names the current reader and its start.
    /// </exception>
    public async Task<Lease> TakeAsync(
        (TopicId Topic, string Name) subscription, string reader, ReaderProgress progress,
        CancellationToken stop)
    {
        while (true)
        {
            var lease = new Lease(new(reader, time.GetUtcNow()), progress, End);
            if (_leases.TryAdd(subscription, lease))
            {
                NoteUse(subscription);
                return lease;
            }

            await WaitUntilFreeAsync(subscription, stop).ConfigureAwait(false);
        }

        void End(Lease ended)
        {
            NoteUse(subscription);
            _leases.TryRemove(new(subscription, ended));
        }
    }

    /// <inheritdoc cref="TakeAsync"/>
    public async Task WaitUntilFreeAsync(
        (TopicId Topic, string Name) subscription, CancellationToken stop)
    {
        if (_leases.TryGetValue(subscription, out var lease))
        {
            try
            {
                await lease.Ended.WaitAsync(LeaveTime, time, stop).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw Taken(subscription.Name, lease.Reader);
            }
        }
    }

    /// <summary>Ends the current reader, which gets the name of the new one.</summary>
    public void TakeOver((TopicId Topic, string Name) subscription, string reader)
    {
        if (_leases.TryGetValue(subscription, out var lease))
        {
            lease.Lose(Taken(subscription.Name, new(reader, time.GetUtcNow())));
        }
    }

    public static GossipException Taken(string name, SubscriptionReader reader) => new(
        "subscription-taken",
        $"Subscription '{name}' has been in use by {reader.Name} since {reader.Since:u} and can "
        + "have only one reader. Use another name, stop that reader, or take over from it.");

    /// <summary>The right of one reader to read a subscription.</summary>
    internal sealed class Lease(
        SubscriptionReader reader, ReaderProgress progress, Action<Lease> end) : IDisposable
    {
        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private readonly CancellationTokenSource _lost = new();
        private GossipException? _reason;

        public SubscriptionReader Reader => reader with { BlockedAt = progress.Now.BlockedAt };

        public ReaderProgress Progress => progress;

        public Task Ended => _ended.Task;

        /// <summary>Cancelled when another reader took over.</summary>
        public CancellationToken Lost => _lost.Token;

        public void Lose(GossipException reason)
        {
            Volatile.Write(ref _reason, reason);

            // A reader whose handler hangs never notices that it has been replaced.
            progress.Dispose();
            Dispose();
            _lost.Cancel();
        }

        /// <exception cref="GossipException">subscription-taken.</exception>
        public void ThrowIfLost()
        {
            if (Volatile.Read(ref _reason) is { } reason)
            {
                throw reason;
            }
        }

        /// <summary>Returns the result; throws if another reader took over.</summary>
        public async ValueTask<bool> GuardAsync(ValueTask<bool> next)
        {
            try
            {
                var hasNext = await next.ConfigureAwait(false);
                ThrowIfLost();
                return hasNext;
            }
            catch (OperationCanceledException) when (Volatile.Read(ref _reason) is not null)
            {
                throw _reason!;
            }
        }

        public void Dispose()
        {
            end(this);
            _ended.TrySetResult();
        }
    }
}
