namespace Gossip.Actors.Protocol.Memory;

/// <summary>Chooses the empty logs that a memory topic has remembered for long enough.</summary>
internal sealed class EmptyLogs(TopicState topic)
{
    /// <summary>
    /// A few megabytes. An author leaves at most ten empty logs and one for each restart, but in a
    /// public topic a stranger can invent any number.
    /// </summary>
    public const int CountMax = 16_384;

    private readonly Dictionary<LogId, TimeSpan> _emptySince = [];

    /// <summary>Starts a log's time again, because it has got an entry.</summary>
    public void NoteEntry(LogId log) => _emptySince.Remove(log);

    /// <summary>Returns the logs to forget, and how many of them go early.</summary>
    public (LogId[] Logs, int Early) RemoveDue(TimeSpan remembered, TimeSpan now)
    {
        foreach (var log in topic.Logs.Values.Where(IsEmpty))
        {
            _emptySince.TryAdd(log.Log, now);
        }

        var expired = _emptySince.Count(log => now - log.Value >= remembered);
        var count = Math.Max(expired, _emptySince.Count - CountMax);
        LogId[] oldest = count == 0
            ? []
            : [.. _emptySince.OrderBy(log => (log.Value, log.Key)).Take(count).Select(l => l.Key)];
        Array.ForEach(oldest, NoteEntry);
        return (Array.FindAll(oldest, log => IsEmpty(topic.Logs[log])), count - expired);
    }

    private bool IsEmpty(LogState log) =>
        log.HoldsNothing && !topic.Durable.ContainsKey(log.Log) && !topic.IsPolicyLog(log.Log)
        && !topic.Next.Touched.Contains(log.Log);
}
