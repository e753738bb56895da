using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Sessions.Direct;

/// <summary>
/// All routes of a node's direct messages. A route belongs to a memory topic, whose access rules
/// and limits apply, although its messages are not written there. Thread-safe.
/// </summary>
internal sealed class DirectRoutes(
    NodeContext node, CarriedTopics topics, Action<LimitKind, long, string> reportLimit)
{
    /// <summary>The node's quota needs a sum of all routes, so only a backlog causes that check.
    /// </summary>
    private const int BacklogBytesMin = 256 * 1024;

    /// <summary>After this time, a request that is sent again is too old to be started.</summary>
    private static readonly TimeSpan RouteLifetime = GossipRequestOptions.TimeoutMax;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<TopicId, ImmutableArray<DirectRoute>> _routes = new();
    private readonly ConcurrentDictionary<TopicId, IDirectRecipient> _recipients = new();
    private volatile Pulse? _progress;
    private long _messages;

    public TimeSpan Now => node.Now.Elapsed;

    public bool IsFlushing => _progress is not null;

    private IEnumerable<DirectRoute> All => _routes.SelectMany(topic => topic.Value);

    /// <summary>
    /// Returns a number above those of all messages so far, and leaves a gap before it. A new route
    /// begins there, because its peer may still remember the numbers of an earlier one.
    /// </summary>
    public long ReserveFirstNumber() => Interlocked.Increment(ref _messages) + 1;

    public void CountMessage() => Interlocked.Increment(ref _messages);

    public ImmutableArray<DirectRoute> In(TopicId topic) => _routes.GetValueOrDefault(topic, []);

    public DirectRoute? Find(TopicId topic, Did peer, ulong instance) =>
        In(topic).FirstOrDefault(route => route.Instance == instance && route.Node == peer);

    public IDirectRecipient? FindRecipient(TopicId topic) => _recipients.GetValueOrDefault(topic);

    public void SetRecipient(TopicId topic, IDirectRecipient recipient) =>
        _recipients[topic] = recipient;

    public void RemoveRecipient(TopicId topic, IDirectRecipient recipient) =>
        _recipients.TryRemove(KeyValuePair.Create(topic, recipient));

    public DirectRoute Attach(TopicId topic, Did peer, ulong instance, DirectSession session)
    {
        lock (_gate)
        {
            var route = FindOrAdd(topic, peer, instance);
            route.Attach(session);
            return route;
        }
    }

    public DirectRoute FindOrAdd(TopicId topic, Did peer, ulong instance)
    {
        lock (_gate)
        {
            RemoveExpired(topic);
            if (Find(topic, peer, instance) is { } known)
            {
                return known;
            }

            // Otherwise, a peer would get another quota with each restart.
            foreach (var former in In(topic).Where(old => old.Node == peer && !old.IsConnected))
            {
                former.RemoveMessagesOlderThan(TimeSpan.MaxValue);
            }

            var route = new DirectRoute(this, topic, peer, instance);
            _routes[topic] = In(topic).Add(route);
            return route;
        }
    }

    public void RemoveExpired()
    {
        foreach (var (topic, _) in _routes)
        {
            RemoveExpired(topic);
        }
    }

    public void ApplyQuotas(DirectRoute grown)
    {
        Shrink(grown, LimitsOf(grown.Topic).BytesMax, LimitKind.MemoryBytesPerTopic);

        if (grown.Bytes > BacklogBytesMin
            && All.Sum(route => route.Bytes) - node.Options.Retention.MemoryBytesMax
                is > 0 and var excess
            && All.MaxBy(route => route.Bytes) is { } largest)
        {
            Shrink(largest, largest.Bytes - excess, LimitKind.MemoryBytes);
        }
    }

    public void NoteProgress() => _progress?.Beat();

    /// <summary>Waits until the connected peers have all messages, or the time is over.</summary>
    public async Task FlushAsync(TimeSpan limit)
    {
        var progress = _progress ??= new();
        using var deadline = new CancellationTokenSource(limit, node.Time);
        var waiting = All.ToList();
        waiting.ForEach(route => route.RequestAcknowledgement());
        while (!deadline.IsCancellationRequested)
        {
            var changed = progress.Next;
            waiting.RemoveAll(route => !route.IsDelivering);
            if (waiting.Count == 0)
            {
                return;
            }

            await changed.WaitAsync(deadline.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private MemoryLimits LimitsOf(TopicId topic) => topics.LimitsOf(topic)?.InMemory
        ?? MemoryLimits.Of(ChosenLimits.None, null, node.Options.Retention);

    private void Shrink(DirectRoute route, long bytesMax, LimitKind limit)
    {
        if (route.ShrinkTo(bytesMax) is > 0 and var unsent)
        {
            FindRecipient(route.Topic)?.NoteLoss();
            reportLimit(
                limit, unsent,
                $"requests or replies for {route.Node.Tail} were deleted before they were sent");
        }
    }

    private void RemoveExpired(TopicId topic)
    {
        var (now, keep) = (Now, LimitsOf(topic).Keep);
        lock (_gate)
        {
            var kept = In(topic).RemoveAll(route => route.IsUnusedSince(now - RouteLifetime));
            foreach (var route in kept)
            {
                route.RemoveMessagesOlderThan(now - keep);
            }

            _routes[topic] = kept;
            if (kept.IsEmpty)
            {
                _routes.TryRemove(topic, out _);
            }
        }
    }
}
