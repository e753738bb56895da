namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Tracks which logs a clock may leave out. A log is implied while a delivered entry of another log
/// names its last delivered entry. That entry was delivered later, so every chain of implications
/// ends at a log that is not implied, a tip. An entry that names all tips follows everything.
/// </summary>
internal sealed class ImpliedLogs(TopicState topic)
{
    /// <summary>
    /// Implied logs at which the store is updated at the latest. The first entry after a restart
    /// names those that the store does not know, and they must leave room for others.
    /// </summary>
    private const int UnsavedMax = ProtocolLimits.ClockComponentsMax / 2;

    private readonly SortedSet<LogId> _tips =
    [
        .. topic.Logs.ReadOnlyValues
            .Where(log => log.Delivered > 0 && log.ImpliedAt != log.Delivered)
            .Select(log => log.Log),
    ];

    /// <summary>For each log that was implied since the start, the log that last did so.</summary>
    private readonly Dictionary<LogId, LogId> _impliers = [];

    /// <summary>The tips of which only one entry is held, by the time of that entry.</summary>
    private readonly SortedSet<(long Time, LogId Log)> _remnants = [];
    private readonly Dictionary<LogId, long> _remnantTimes = [];

    private readonly HashSet<LogId> _unsaved = [];
    private bool _isSaveDue;

    /// <summary>The logs with delivered entries that nothing implies.</summary>
    public IReadOnlyCollection<LogId> Tips => _tips;

    /// <summary>Records the entry of a log that has just been delivered.</summary>
    public void Record(LogState log, DeliveryHeader header)
    {
        Invariant.Holds(log.Delivered == header.Seq, $"{log.Log} implies logs before its delivery");
        foreach (var named in header.Clock)
        {
            if (_tips.Contains(named.Log) && topic.Logs[named.Log] is var tip
                && tip.Delivered == named.Seq && tip.DeliveredId.Hash.Prefix == named.IdPrefix)
            {
                Imply(tip.Log, log.Log);
            }
        }

        AddTip(log.Log);
        if (header.Seq == 1 || log.Lost.Contains(header.Seq - 1))
        {
            _remnants.Add((header.Time, log.Log));
            _remnantTimes.Add(log.Log, header.Time);
        }
    }

    /// <summary>Records a log whose newly delivered entries this node has not read.</summary>
    public void Follow(LogState log)
    {
        AddTip(log.Log);
        if (log.ImpliedAt == log.Delivered)
        {
            _impliers.Remove(log.Log);
            _tips.Remove(log.Log);
        }
    }

    /// <summary>
    /// Records that an entry follows deleted entries, and presumes that they named the older logs
    /// of which one entry remains. Retention leaves such an entry of every old log, so each new
    /// node would otherwise name them all again.
    /// </summary>
    public void PresumeRemnantsImplied(LogId by, long time)
    {
        RemoveRemnant(by);
        while (_remnants.Count > topic.Redundancy.RecentLogs && _remnants.Min.Time <= time)
        {
            Imply(_remnants.Min.Log, by);
        }
    }

    /// <summary>
    /// Makes tips of a log that has lost delivered entries to a closure, and of all that it may
    /// have implied. The store does not record which log implied another.
    /// </summary>
    public void Withdraw(LogId cut)
    {
        foreach (var log in topic.Logs.Values
            .Where(log => log.Log == cut || _impliers.GetValueOrDefault(log.Log, cut) == cut))
        {
            _impliers.Remove(log.Log);
            Store(log, 0);
            AddTip(log.Log);
            if (log.Delivered == 0)
            {
                _tips.Remove(log.Log);
            }
        }
    }

    /// <summary>
    /// Adds the implied logs to the next commit when a log is implied for the first time. Active
    /// logs imply each other all the time, which is not worth a write.
    /// </summary>
    public void SaveIfDue()
    {
        if ((_isSaveDue || _unsaved.Count >= UnsavedMax)
            && topic.Logs.Count > topic.Redundancy.AllLogsMax)
        {
            foreach (var log in _unsaved.Select(log => topic.Logs[log]))
            {
                Store(log, log.Delivered);
            }

            _unsaved.Clear();
            _isSaveDue = false;
        }
    }

    /// <inheritdoc cref="CausalPast.Forget"/>
    public void Forget(LogId log)
    {
        _tips.Remove(log);
        _impliers.Remove(log);
        _unsaved.Remove(log);
        RemoveRemnant(log);
    }

    private void Store(LogState log, long impliedAt)
    {
        if (log.ImpliedAt != impliedAt)
        {
            log.ImpliedAt = impliedAt;
            topic.Next.Touched.Add(log.Log);
        }
    }

    private void Imply(LogId log, LogId by)
    {
        _isSaveDue |= !_impliers.ContainsKey(log);
        _impliers[log] = by;
        _tips.Remove(log);
        _unsaved.Add(log);
        RemoveRemnant(log);
    }

    private void AddTip(LogId log)
    {
        _tips.Add(log);
        _unsaved.Remove(log);
        RemoveRemnant(log);
    }

    private void RemoveRemnant(LogId log)
    {
        if (_remnantTimes.Remove(log, out var time))
        {
            _remnants.Remove((time, log));
        }
    }
}
