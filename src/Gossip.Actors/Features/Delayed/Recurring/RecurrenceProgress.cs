using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>
/// Keeps the record of a message that this node declares. Other nodes delete or mark a record that
/// they do not declare, and this undoes that, so no node needs to renew its declaration.
/// </summary>
internal sealed class RecurrenceProgress(Recurrence declared, long declaredAtUptime)
{
    /// <summary>So long after a deployment, the record of a former expression is gone.</summary>
    private const long CleanUpMilliseconds = TimeSpan.MillisecondsPerMinute;

    private volatile RecurrenceRecord? _current;
    private long _cleanUpAtUptime;
    private long? _otherSeenAtUptime;

    /// <summary>The start that this run has written, by the clock that it had then.</summary>
    private long? _ownStart;

    public string Key { get; } = RecurrenceRecord.Begin(declared, 0).Key;

    /// <summary>The record as it was last read; null until there is one. Thread-safe.</summary>
    public RecurrenceRecord? Current => _current;

    /// <summary>Whether a wrong clock has written a record, or this node's clock is wrong.
    /// </summary>
    public static bool IsAhead(RecurrenceRecord record, ClockVerdict clock) =>
        record.Through > clock.Now + (2 * ClockJudge.Tolerance);

    public static bool IsTimeKnown(ClockVerdict clock) =>
        clock.IsReliable && !ClockJudge.WasNeverSet(clock.Now);

    /// <summary>Whether an instance seems to declare the message with another expression.</summary>
    public bool HasOtherVersion(ClockVerdict clock) =>
        clock.Uptime - _otherSeenAtUptime < CleanUpMilliseconds;

    /// <summary>Reads the record. Returns false if it had to be written, and must be read again.
    /// </summary>
    public async Task<bool> TryRefreshAsync(
        Values values, ClockVerdict clock, CancellationToken stop)
    {
        var all =
            await RecurrenceRecord.ReadAsync(values, declared.Name, stop).ConfigureAwait(false);
        var stored = all.Find(record => record.Key == Key);
        if (all.FindAll(record => record != stored) is [_, ..] others)
        {
            _otherSeenAtUptime = clock.Uptime;
            await DeleteIfDueAsync(others, values, clock, stop).ConfigureAwait(false);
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

    private async Task DeleteIfDueAsync(
        List<RecurrenceRecord> others, Values values, ClockVerdict clock, CancellationToken stop)
    {
        if (clock.Uptime >= _cleanUpAtUptime)
        {
            await Task.WhenAll(others.Select(record => record.DeleteAsync(values, stop)))
                .ConfigureAwait(false);
            _cleanUpAtUptime = clock.Uptime + CleanUpMilliseconds;
        }
    }

    /// <summary>A record that has arrived since the list was read must not be overwritten.
    /// </summary>
    private async Task<long?> FindDeletionAsync(Values values, CancellationToken stop)
    {
        var version = await values.GetVersionAsync(Key, stop).ConfigureAwait(false);
        var value = await values.GetAsync(Key, stop).ConfigureAwait(false);
        return value is null || RecurrenceRecord.Parse(value) is null ? version : null;
    }

    private RecurrenceRecord? FindRepair(RecurrenceRecord? stored, ClockVerdict clock)
    {
        var start = clock.TimeAt(declaredAtUptime);
        var record = stored ?? _current;

        // An old disk or seat can have had a record that the other nodes have deleted since.
        var isObsolete = stored is null && record?.Through < start;
        var isMisdated = record is { Last: null } && record.Through == _ownStart
            && !ClockJudge.Agree(start, _ownStart);
        if (record is null || isObsolete || isMisdated)
        {
            _ownStart = start;
            return RecurrenceRecord.Begin(declared, start);
        }

        // If a node is alone, its own clock may be the wrong one, and it would repeat occurrences.
        if (IsAhead(record, clock) && (stored is null || clock.IsVouchedFor))
        {
            return RecurrenceRecord.Begin(declared, clock.Now);
        }

        return stored is null || record.UndeclaredDays > 0 ? record : null;
    }
}
