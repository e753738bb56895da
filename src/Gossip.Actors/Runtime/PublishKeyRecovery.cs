using System.Collections.Concurrent;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Delays publishes with an unknown key while the node's own entries, and their keys with them, may
/// still come back from its peers. That is the case in a restored store, and in a new store of an
/// identity that existed before. Each topic waits once.
/// </summary>
internal sealed class PublishKeyRecovery(NodeCore node)
{
    /// <summary>
    /// Arriving entries extend the wait to at most this many timeouts (ten minutes by default), so
    /// that a peer that never becomes equal cannot block a busy topic permanently.
    /// </summary>
    private const int TimeoutsMax = 40;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<TopicId, Lazy<Task>> _waits = new();
    private readonly TimeSpan _timeout = node.Options.Times.KeyRecoveryTimeout;
    private bool _mayLackEntries;

    /// <summary>The time until which a topic waits for its first peer.</summary>
    private TimeSpan? _peersExpectedUntil;

    /// <summary>Call this method before the first publish.</summary>
    /// <param name="isReplaced">Whether the store is new while the identity is not.</param>
    /// <param name="stopping">Cancelled when the node stops.</param>
    public async Task BeginAsync(bool isReplaced, CancellationToken stopping)
    {
        var isRestored = node.Store is SqlStore store
            && await IsRestoredAsync(store, stopping).ConfigureAwait(false);

        // A first start with a prepared identity looks like a replaced store, and must not be slow.
        var expectsPeers = isRestored
            && (node.Options.Listen is not null || node.Options.Bootstrap.Count > 0);
        _mayLackEntries = isRestored || isReplaced;
        _peersExpectedUntil = expectsPeers ? node.Now.Elapsed + _timeout : null;
    }

    /// <summary>Whether publishes in this topic need not wait.</summary>
    public bool IsDone(TopicId topic) => !_mayLackEntries
        || (_waits.TryGetValue(topic, out var wait) && wait.Value.IsCompletedSuccessfully);

    /// <summary>Completes when the key is known, or is not expected to come back.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task WaitAsync(TopicId topic, PublishKey key, CancellationToken stop)
    {
        if (await node.AskAsync(store => store.FindKeyAsync(topic, key, stop))
            .ConfigureAwait(false) is null)
        {
            await _waits.GetOrAdd(topic, id => new(() => CatchUpAsync(id))).Value
                .WaitAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A store reports a restore only when it is first opened. A mark keeps that knowledge through
    /// restarts, until the node has run for as long as a topic can wait.
    /// </summary>
    private async Task<bool> IsRestoredAsync(SqlStore store, CancellationToken stopping)
    {
        if (store.MovedReason is not null)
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

    private async Task CatchUpAsync(TopicId topic)
    {
        var began = node.Now.Elapsed;
        var (position, movedAt) = (node.Outputs.Watermarks.Of(topic), began);
        HashSet<string> asked = [];
        if (_peersExpectedUntil is null)
        {
            // A peer that has just connected may not be listed for the topic yet.
            using var deadline = new CancellationTokenSource(_timeout, node.Time);
            Task round = node.SyncAsync(null, null, deadline.Token);
            await round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        while (true)
        {
            node.Publisher.ThrowIfClosed();
            var peers = node.Outputs.Comparisons.GetValueOrDefault(topic, []);
            string[] open = [.. peers.Where(peer => peer.ComparedAt == 0).Select(peer => peer.Did)];
            if (open.Length == 0 && (!peers.IsEmpty || _peersExpectedUntil is null))
            {
                return;
            }

            var (now, reached) = (node.Now.Elapsed, node.Outputs.Watermarks.Of(topic));
            (position, movedAt) = (reached, reached == position ? movedAt : now);
            if (peers.IsEmpty
                ? now >= _peersExpectedUntil
                : now - movedAt >= _timeout || now - began >= TimeoutsMax * _timeout)
            {
                node.Logger.KeysNotRecovered(node.Topics.All.First(t => t.Id == topic).Name.Value);
                return;
            }

            if (!asked.IsSupersetOf(open))
            {
                // The regular rounds take one peer at a time. The result is seen above.
                asked.UnionWith(open);
                _ = node.SyncAsync(null, null, CancellationToken.None);
            }

            await Task.Delay(CheckInterval, node.Time).ConfigureAwait(false);
        }
    }
}
