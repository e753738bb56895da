using Gossip.Actors.Api.Packages;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The rows of one topic whose messages this relay has published, and whose deletion waits for
/// peers. Its batches pass over them. Only the topic's relay calls it.
/// </summary>
/// <remarks>
/// The order token leaves these messages out, so that no instance waits for them. For every other
/// relay, and after a restart, the rows are therefore still the first of their keys. That relay
/// finds the messages on its node or publishes them again, and only then passes over them too.
/// </remarks>
internal sealed class UnacknowledgedRows(DbOutbox outbox, string topic)
{
    private readonly SortedSet<long> _ids = [];

    /// <summary>Those that wait only for an <see cref="AvailableCopy"/>, while there is one.
    /// </summary>
    private readonly SortedSet<long> _undemanding = [];

    private long _nextId;
    private int _vainRetries;
    private long _retriedAt;
    private bool _wasRetry;

    public int Count => _ids.Count;

    /// <summary>Whether a wait for peers has failed, and another one would fail too.</summary>
    public bool LacksPeers =>
        Count > _undemanding.Count && !NodePeers.CanAcknowledge(outbox.Node, topic);

    /// <summary>Whether a connected peer has failed to acknowledge a message in time.</summary>
    public bool IsCopyLate => _undemanding.Count > 0;

    public bool Contains(long id) => _ids.Contains(id);

    public void Forget(IEnumerable<long> ids)
    {
        foreach (var id in ids)
        {
            _ids.Remove(id);
            _undemanding.Remove(id);
        }
    }

    /// <summary>Takes the outcome of an attempt, which the table must already have.</summary>
    public void Update(BatchAttempt attempt)
    {
        if (Count == 0 && attempt.Unacknowledged.Count > 0 && attempt.MissingAcks is { } reason)
        {
            outbox.Logger.RowsUnacknowledged(outbox.Name, topic, reason);
        }

        if (attempt.Acknowledged.Exists(Contains))
        {
            _vainRetries = 0;
        }

        Forget(attempt.Acknowledged.Concat(attempt.Failed.Select(failed => failed.Row.Id)));
        var rows = attempt.Unacknowledged.ConvertAll(waiting => waiting.Row);
        _ids.UnionWith(rows.Select(row => row.Id));
        _undemanding.UnionWith(rows.Where(row => attempt.PeersOf(row) == 0).Select(row => row.Id));
    }

    /// <summary>
    /// Returns the rows to repeat now, which counts their peers again. Retries alternate with new
    /// rows and go round the table, so that rows that need more peers cannot hold up the others.
    /// </summary>
    public List<long> ChooseRetries(int count)
    {
        var ids = LacksPeers ? _undemanding : _ids;
        if (ids.Count == 0)
        {
            _vainRetries = 0;
            return [];
        }

        _wasRetry = !_wasRetry && (_vainRetries == 0
            || outbox.Time.GetElapsedTime(_retriedAt) >= TopicRows.PauseAfter(_vainRetries));
        if (!_wasRetry)
        {
            return [];
        }

        var first = _nextId > ids.Max ? ids.Min : _nextId;
        List<long> chosen = [.. ids.GetViewBetween(first, ids.Max).Take(count)];
        (_nextId, _retriedAt) = (chosen[^1] + 1, outbox.Time.GetTimestamp());
        _vainRetries++;
        return chosen;
    }
}
