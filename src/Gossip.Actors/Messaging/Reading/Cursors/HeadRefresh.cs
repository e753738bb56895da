namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Decides for one reader when the heads of a topic's logs are listed again. An outdated list never
/// makes a cursor wrong, but makes it longer, or harder to recognize. Not thread-safe.
/// </summary>
internal sealed class HeadRefresh(TopicFrontiers frontiers)
{
    /// <summary>A cursor can name so many logs, so their heads are not needed.</summary>
    private const int FewLogs = 64;

    /// <summary>The list may lack so many new logs, which cursors then name.</summary>
    private const int NewLogsMax = 8;

    /// <summary>Each old log that the list has wrong uses up a part of a cursor's sketch.</summary>
    private const int LateLogsMax = 2;

    /// <summary>
    /// The list is also renewed after so many entries for each log, at a cost for each entry that
    /// does not depend on the number of logs.
    /// </summary>
    private const int EntriesPerLog = 16;

    private readonly HashSet<LogId> _lateLogs = [];

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task RenewAsync(CancellationToken stop)
    {
        _lateLogs.Clear();
        return frontiers.LogCount > FewLogs ? frontiers.ReadHeadsAsync(stop) : Task.CompletedTask;
    }

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task RenewIfDueAsync(DeliveredEntry entry, CancellationToken stop)
    {
        var (heads, _, position) = frontiers.Logs.LastHeads;
        if (entry.Position <= position)
        {
            return Task.CompletedTask;
        }

        if (heads.Length > FewLogs && entry.Entry.Header.Time < heads[^FewLogs].Time)
        {
            _lateLogs.Add(entry.Entry.Header.Log);
        }

        return entry.Position - position > (long)heads.Length * EntriesPerLog
            || _lateLogs.Count > LateLogsMax || frontiers.LogCount - heads.Length > NewLogsMax
            ? RenewAsync(stop)
            : Task.CompletedTask;
    }
}
