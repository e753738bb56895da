using Gossip.Actors.Protocol;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Delayed;

/// <summary>
/// Keeps the record of a message that this node declares. Other nodes delete or mark a record that
/// they do not declare, and this undoes that, so no node needs to renew its declaration.
/// </summary>
internal sealed class RecurrenceProgress(Recurrence declared, long declaredAtUptime)
{
    /// <summary>So long after a deployment, the record of a former expression is gone.</summary>
    private const long CleanUpMilliseconds = TimeSpan.MillisecondsPerMinute;

    private readonly string _key = RecurrenceRecord.Begin(declared, 0).Key;
    private volatile RecurrenceRecord? _current;
    private long _cleanUpAtUptime;

    /// <summary>The record as it was last read; null until there is one. Thread-safe.</summary>
    public RecurrenceRecord? Current => _current;

    /// <summary>Whether a wrong clock has written a record, or this node's clock is wrong.
    /// </summary>
    public static bool IsAhead(RecurrenceRecord record, ClockVerdict clock) =>
        record.Through > clock.Now + (2 * ClockJudge.Tolerance);

    public static bool IsTimeKnown(ClockVerdict clock) =>
        clock.IsReliable && !ClockJudge.WasNeverSet(clock.Now);

    /// <summary>Reads the record. Returns false if it had to be written, and must be read again.
    /// </summary>
    public async Task<bool> TryRefreshAsync(
        Values values, ClockVerdict clock, CancellationToken stop)
    {
        var all =
            await RecurrenceRecord.ReadAsync(values, declared.Name, stop).ConfigureAwait(false);
        var stored = all.Find(record => record.Key == _key);
        if (clock.Uptime >= _cleanUpAtUptime && all.Exists(record => record != stored))
        {
            var former = all.Where(record => record != stored);
            await Task.WhenAll(former.Select(record => record.DeleteAsync(values, stop)))
                .ConfigureAwait(false);
            _cleanUpAtUptime = clock.Uptime + CleanUpMilliseconds;
        }

        if (!IsTimeKnown(clock) || FindRepair(stored, clock) is not { } repair)
        {
            _current = stored ?? _current;
            return true;
        }

        var replaced = stored?.Version
            ?? await FindDeletionAsync(values, stop).ConfigureAwait(false);
        await (repair with { Version = replaced, UndeclaredDays = 0 })
            .WriteAsync(values, clock.Now, stop).ConfigureAwait(false);
        return false;
    }

    /// <summary>A record that has arrived since the list was read must not be overwritten.
    /// </summary>
    private async Task<long?> FindDeletionAsync(Values values, CancellationToken stop)
    {
        var version = await values.GetVersionAsync(_key, stop).ConfigureAwait(false);
        var value = await values.GetAsync(_key, stop).ConfigureAwait(false);
        return value is null || RecurrenceRecord.Parse(value) is null ? version : null;
    }

    /// <summary>
    /// A node alone does not reset a record from the future. If its own clock is the wrong one, it
    /// would publish old occurrences again.
    /// </summary>
    private RecurrenceRecord? FindRepair(RecurrenceRecord? stored, ClockVerdict clock) =>
        (stored ?? _current) switch
        {
            null => RecurrenceRecord.Begin(declared, clock.TimeAt(declaredAtUptime)),
            var record when IsAhead(record, clock) && (stored is null || clock.IsVouchedFor) =>
                RecurrenceRecord.Begin(declared, clock.Now),
            var record when stored is null || record.UndeclaredDays > 0 => record,
            _ => null,
        };
}
