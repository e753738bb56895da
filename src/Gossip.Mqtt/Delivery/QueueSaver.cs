using System.Collections.Concurrent;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Keeps the stored offline queues current. It writes seldom, because the topic itself holds the
/// newest messages, but long before retention deletes those.
/// </summary>
internal sealed class QueueSaver(
    ListenerContext context, MessageStore messages, QueueStore store, SessionStore records,
    IrreversibleSteps steps)
{
    /// <summary>A restarted node reads this much traffic in about a tenth of a second.</summary>
    private const long TrafficMin = 2 << 20;

    /// <summary>Saving adds at most an eighth to what the topic's traffic writes.</summary>
    private const int TrafficPerSavedByte = 8;

    /// <summary>About the size of a stored queue without messages.</summary>
    private const int QueueOverhead = 400;

    /// <summary>So many queues share their writes to disk.</summary>
    private const int Concurrency = 128;

    private static readonly TimeSpan IntervalMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Bounds the writes if a queue cannot be stored, or if two nodes disagree.</summary>
    private static readonly TimeSpan UrgentPause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ClientKey, bool> _stored = new();
    private readonly ConcurrentDictionary<ClientKey, bool> _replaced = new();
    private long _savedAt = context.Time.GetTimestamp();
    private long _traffic;
    private long? _urgentAt;
    private Task _lastDeletions = Task.CompletedTask;

    /// <summary>Follows the stored queues. It runs beside the other methods.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        var self = context.Node.Did.ToString();
        await foreach (var (key, value) in store.WatchAsync(stop).ConfigureAwait(false))
        {
            if (QueueStore.ClientOf(key) is not { } client)
            {
                continue;
            }

            if (value is null)
            {
                _stored.TryRemove(client, out _);
            }
            else
            {
                _stored[client] = true;
            }

            if (value?.Author != self)
            {
                _replaced[client] = true;
            }
        }
    }

    /// <summary>Returns the clients whose queues others have changed since the last call.</summary>
    public HashSet<ClientKey> RemoveReplaced() =>
        [.. _replaced.Keys.Where(client => _replaced.TryRemove(client, out _))];

    public void NoteTraffic(long bytes) => _traffic += bytes;

    public async Task SaveIfDueAsync(
        IReadOnlyDictionary<ClientKey, AbsentSession> sessions, CancellationToken stop)
    {
        var changed = sessions.Select(pair => pair.Value).Where(session => session.IsChanged);
        if (!IsDue(changed.Sum(session => (long)session.Queue.Bytes + QueueOverhead)))
        {
            var failed = changed.Where(session => session.LastSave.IsFaulted).Take(Concurrency);
            var urgent = changed.Where(session => session.IsUrgent).Union(failed);
            await SaveUrgentAsync([.. urgent], stop).ConfigureAwait(false);

            // Throws again, because a pass between two retries must not look like a recovery.
            await Task.WhenAll(failed.Select(session => session.LastSave)).ConfigureAwait(false);
            await _lastDeletions.ConfigureAwait(false);
            return;
        }

        _traffic = 0;
        _savedAt = context.Time.GetTimestamp();
        var deletions = _stored.Keys.Where(client => !sessions.ContainsKey(client))
            .Select(client => DeleteIfUnusedAsync(client, stop));
        _lastDeletions = ConcurrentWrites.RunAsync(deletions, Concurrency);
        await _lastDeletions.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SaveAllAsync(changed, stop).ConfigureAwait(false);
        await _lastDeletions.ConfigureAwait(false);
    }

    public Task SaveAllAsync(IEnumerable<AbsentSession> sessions, CancellationToken stop) =>
        ConcurrentWrites.RunAsync(
            sessions.Select(session => session.LastSave = SaveAsync(session, stop)), Concurrency);

    private Task SaveUrgentAsync(List<AbsentSession> sessions, CancellationToken stop)
    {
        if (sessions.Count == 0
            || (_urgentAt is { } last && context.Time.GetElapsedTime(last) < UrgentPause))
        {
            return Task.CompletedTask;
        }

        _urgentAt = context.Time.GetTimestamp();
        return SaveAllAsync(sessions, stop);
    }

    private bool IsDue(long changedBytes)
    {
        var options = context.Options;
        var elapsed = context.Time.GetElapsedTime(_savedAt);
        return _traffic >= Math.Max(TrafficMin, TrafficPerSavedByte * changedBytes)
            || _traffic > options.KeepBytes / 4
            || elapsed >= (_lastDeletions.IsCompletedSuccessfully ? IntervalMax : RetryDelay)
            || elapsed >= options.Keep / 4;
    }

    private async Task SaveAsync(AbsentSession session, CancellationToken stop)
    {
        await store.SaveAsync(session.Record, session.Queue, stop).ConfigureAwait(false);
        session.Saved = session.Queue;
        session.BeatsStored = false;
    }

    /// <summary>It asks the store, because the sessions follow their records with a delay.
    /// </summary>
    private async Task DeleteIfUnusedAsync(ClientKey client, CancellationToken stop)
    {
        var record = await records.FindAsync(client, stop).ConfigureAwait(false);
        var queue = await store.FindAsync(client, stop).ConfigureAwait(false);
        var chooser = new QueueChooser(messages);
        var isUnused = record is null
            || await chooser.FitAsync(record, queue, stop).ConfigureAwait(false) is null;
        if (isUnused && steps.AreAllowedByClock())
        {
            await store.DeleteAsync(client, stop).ConfigureAwait(false);
        }
    }
}
