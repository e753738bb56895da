namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Remembers which logs have changed in this node's recent statuses, so that a partial status can
/// leave out the others. A change is repeated for the lifetime of a status. So statuses may be lost
/// or skipped, and a receiver needs a complete one only if it has taken this node for dead.
/// </summary>
internal sealed class RecentChanges(Func<ulong> draw)
{
    /// <summary>With fewer logs, a partial status would save too little.</summary>
    private const int LogsMin = 16;

    /// <summary>The last changes are repeated forever, which also covers longer absences.</summary>
    private const int LogsKept = 4;

    /// <summary>More changes, as after a reset, end as soon as all members have them.</summary>
    private const int ManyLogs = 64;

    /// <summary>So many always fit. A partial status must never be cut to size.</summary>
    private const int StepsMax = 4096;

    private readonly Dictionary<LogKey, (long Version, TimeSpan At)> _changes = [];
    private GroupSets? _last;
    private long _since;

    /// <inheritdoc cref="GroupStatus.Series"/>
    public ulong Series { get; private set; }

    /// <summary>Records the next status. Returns its partial form, if that is worthwhile.</summary>
    /// <param name="status">The complete status.</param>
    /// <param name="confirmed">The last version that all known nodes have seen.</param>
    /// <param name="now">The time.</param>
    public GroupStatus? Shorten(GroupStatus status, long confirmed, TimeSpan now)
    {
        var sets = GroupSets.Of(status);
        if (_last is null)
        {
            if (sets.LogCount >= LogsMin)
            {
                Series = draw() | 1;
                _last = sets;
                _since = status.Version;
            }

            return null;
        }

        foreach (var log in sets.LogsThatDifferFrom(_last).Logs)
        {
            _changes[log.Log] = (status.Version, now);
        }

        _last = sets;
        Forget(now - status.Lifetime, _changes.Count > ManyLogs ? confirmed : 0);
        var logs = MessageFrontier.OfLogs(_changes.Keys);
        var changes = sets.InLogsOf(logs);
        return 2 * Math.Max(changes.LogCount, logs.LogCount) > sets.LogCount
            || changes.StepCount + logs.StepCount > StepsMax
            ? null
            : changes.PutInto(status) with { Series = Series, Since = _since, Changed = logs };
    }

    private void Forget(TimeSpan before, long confirmed)
    {
        var outdated = _changes.Where(c => c.Value.At < before || c.Value.Version <= confirmed)
            .OrderBy(change => change.Value.Version).Take(_changes.Count - LogsKept).ToList();
        foreach (var (log, (version, _)) in outdated)
        {
            _changes.Remove(log);
            _since = Math.Max(_since, version);
        }
    }
}
