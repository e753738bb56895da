using System.Collections.Concurrent;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Delays publishes with an unknown key while the node's own entries, and their keys with them, may
/// still come back from its peers. That is the case in a restored store, and in a new store of an
/// identity that existed before. Each topic waits once. Where the store merely cannot rule out a
/// restore, the wait ends shortly after the start.
/// </summary>
internal sealed class PublishKeyRecovery(
    NodeContext node, StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts,
    CarriedTopics topics, MachineCalls calls, RollbackWatch rollbacks,
    IPeerExpectations expectations)
{
    /// <summary>
    /// Arriving entries extend the wait to at most this many timeouts (ten minutes by default), so
    /// that a peer that never becomes equal cannot block a busy topic permanently.
    /// </summary>
    private const int TimeoutsMax = 40;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The longest wait, from the start, without evidence of a restore. A peer that is up connects
    /// and compares in less, and an ordinary restart is not delayed noticeably.
    /// </summary>
    private static readonly TimeSpan DoubtWait = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<TopicId, Lazy<Task>> _waits = new();
    private readonly TimeSpan _timeout = node.Options.Times.KeyRecoveryTimeout;
    private volatile bool _mayLackEntries;
    private volatile bool _hasRestarted;

    /// <summary>The time at which all waits end silently; null: there is no such time.</summary>
    private TimeSpan? _endsAt;

    /// <summary>The time until which a topic waits for its first peer.</summary>
    private TimeSpan? _peersExpectedUntil;

    /// <summary>Call this method before the first publish.</summary>
    /// <param name="hasNewKey">Whether the identity is new, and so has written nothing.</param>
    /// <param name="isEmpty">Whether the store is new.</param>
    /// <param name="stopping">Cancelled when the node stops.</param>
    public async Task BeginAsync(bool hasNewKey, bool isEmpty, CancellationToken stopping)
    {
        rollbacks.Revealed += () => BeginAgain(stopping);
        if (hasNewKey)
        {
            return;
        }

        var isRestored = storage.Features.Database is { } store
            && await IsRestoredAsync(store, store.ShowsLoss, stopping).ConfigureAwait(false);
        rollbacks.IsRecovering = isRestored;

        var isInDoubt = !isRestored && storage.Features.Database is { MovedReason: not null };
        var now = node.Now.Elapsed;
        _mayLackEntries = isRestored || isInDoubt || isEmpty;
        _peersExpectedUntil =
            expectations.ExpectsOwnEntries(isRestored, isInDoubt) ? now + _timeout : null;
        _endsAt = isInDoubt ? now + (DoubtWait < _timeout ? DoubtWait : _timeout) : null;
    }

    /// <summary>Whether a peer has revealed a rollback, and the waits have begun again.</summary>
    public bool HasRestarted => _hasRestarted;

    /// <summary>Whether publishes in this topic need not wait.</summary>
    public bool IsDone(TopicId topic) => !_mayLackEntries || node.Now.Elapsed >= _endsAt
        || (_waits.TryGetValue(topic, out var wait) && wait.Value.IsCompletedSuccessfully);

    /// <summary>Completes when the key is known, or is not expected to come back.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task WaitAsync(
        TopicId topic, PublishKey key, Action throwIfClosed, CancellationToken stop)
    {
        if (await storage.AskAsync(store => store.FindKeyAsync(topic, key, stop))
            .ConfigureAwait(false) is null)
        {
            await WaitAsync(topic, throwIfClosed, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Completes when no more entries are expected to come back.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public Task WaitAsync(TopicId topic, Action throwIfClosed, CancellationToken stop) =>
        _waits.GetOrAdd(topic, id => new(() => CatchUpAsync(id, throwIfClosed).ObserveFailure()))
            .Value.WaitAsync(stop);

    /// <summary>Handles a loss that a peer has revealed like one that the store has found.
    /// </summary>
    private void BeginAgain(CancellationToken stopping)
    {
        (_endsAt, _peersExpectedUntil) = (null, node.Now.Elapsed + _timeout);
        _waits.Clear();
        _mayLackEntries = true;
        _hasRestarted = true;
        if (storage.Features.Database is { } store)
        {
            _ = IsRestoredAsync(store, hasFoundLoss: true, stopping);
        }
    }

    /// <summary>
    /// A store reports a restore only when it is first opened. A mark keeps that knowledge through
    /// restarts, until the node has run for as long as a topic can wait.
    /// </summary>
    private async Task<bool> IsRestoredAsync(
        SqlStore store, bool hasFoundLoss, CancellationToken stopping)
    {
        if (hasFoundLoss)
        {
            // A node on a full disk must still start.
            await store.SetRecoveringKeysAsync(true)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (!await store.IsRecoveringKeysAsync().ConfigureAwait(false))
        {
            return false;
        }

        _ = EndLaterAsync();
        return true;

        // If this fails, the next run of the node removes the mark.
        async Task EndLaterAsync()
        {
            await Task.Delay(TimeoutsMax * _timeout, node.Time, stopping).ConfigureAwait(false);
            await store.SetRecoveringKeysAsync(false).ConfigureAwait(false);
        }
    }

    private async Task CatchUpAsync(TopicId topic, Action throwIfClosed)
    {
        var began = node.Now.Elapsed;
        var (position, movedAt) = (watermarks.Of(topic), began);
        HashSet<string> asked = [];
        if (_peersExpectedUntil is null)
        {
            // A peer that has just connected may not be listed for the topic yet.
            var limit = _endsAt is { } end ? (end > began ? end - began : TimeSpan.Zero) : _timeout;
            using var deadline = new CancellationTokenSource(limit, node.Time);
            Task round = calls.SyncAsync(null, null, deadline.Token);
            await round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        while (true)
        {
            throwIfClosed();
            var peers = facts.ComparisonsOf(topic);
            string[] open = [.. peers.Where(peer => peer.ComparedAt == 0).Select(peer => peer.Did)];
            var (now, reached) = (node.Now.Elapsed, watermarks.Of(topic));
            if (now >= _endsAt
                || (open.Length == 0 && (!peers.IsEmpty || _peersExpectedUntil is null)))
            {
                return;
            }

            (position, movedAt) = (reached, reached == position ? movedAt : now);
            if (peers.IsEmpty
                ? now >= _peersExpectedUntil
                : now - movedAt >= _timeout || now - began >= TimeoutsMax * _timeout)
            {
                node.Logger.KeysNotRecovered(topics.All.First(t => t.Id == topic).Name.Value);
                return;
            }

            if (!asked.IsSupersetOf(open))
            {
                // The regular rounds take one peer at a time. The result is seen above.
                asked.UnionWith(open);
                _ = calls.SyncAsync(null, null, CancellationToken.None);
            }

            await Task.Delay(CheckInterval, node.Time).ConfigureAwait(false);
        }
    }
}
