namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Decides when cursors of a memory topic can leave out a log that this node does not know. It may
/// be forgotten, but it may also be new and still on its way. After a period, all that a reader
/// had seen of it has expired. All readers share this, because most requests read only once.
/// Thread-safe.
/// </summary>
internal sealed class AbsentLogs
{
    /// <summary>With more logs than this, those that were found absent long ago are removed.
    /// </summary>
    private const int CountKept = 256;

    private readonly Lock _gate = new();

    /// <summary>The slot is part of the key, because a log can grow while it is absent here.
    /// </summary>
    private readonly Dictionary<(LogKey Log, long Last), TimeSpan> _since = [];

    /// <summary>Records absent logs, and names those that have been absent for a period.</summary>
    public MessageFrontier FindOld(MessageFrontier absent, TimeSpan period, TimeSpan now)
    {
        lock (_gate)
        {
            var isOld = absent.Logs.Select(log => (log.Log, log.Ranges.Last().Entries.Last))
                .ToLookup(log => now - _since.GetValueOrDefault(log, now) >= period);
            if (_since.Count > CountKept)
            {
                foreach (var (log, _) in _since.Where(log => now - log.Value >= 2 * period))
                {
                    _since.Remove(log);
                }
            }

            // A forged cursor can name any logs.
            foreach (var log in isOld[false].TakeWhile(_ => _since.Count < EmptyLogs.CountMax))
            {
                _since.TryAdd(log, now);
            }

            return MessageFrontier.OfLogs(isOld[true].Select(log => log.Log));
        }
    }
}
