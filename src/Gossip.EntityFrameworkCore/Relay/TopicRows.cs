using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>The relay's statements on the rows of one topic.</summary>
internal sealed class TopicRows(DbOutbox outbox, string topic)
{
    /// <summary>With this many rows, the commits of a batch are a small part of its cost.</summary>
    private const int BatchRowsMax = 2000;

    /// <summary>Bounds the memory for a batch of large messages.</summary>
    private const int BatchBytesMax = 4 << 20;

    /// <summary>A row continues at most this long after the cause of its failure is gone.</summary>
    private const int RetrySecondsMax = 30;

    private int _limit = BatchRowsMax;
    private bool _wasFull;

    /// <summary>
    /// How many rows of other topics the last query has returned. A database that ignores case
    /// cannot tell those from this topic's.
    /// </summary>
    private int _foreign;

    public UnacknowledgedRows Unacknowledged { get; } = new(outbox, topic);

    /// <summary>The pause before the next attempt doubles with each failure.</summary>
    public static TimeSpan PauseAfter(int failures) =>
        TimeSpan.FromSeconds(Math.Min(Math.Pow(2, failures - 1), RetrySecondsMax));

    public static int SizeOf(OutboxMessage row) => row.Data.Length + row.Headers.Length;

    public static bool FitsBatch(int rows, int bytes) =>
        rows < BatchRowsMax && bytes < BatchBytesMax;

    /// <summary>
    /// Reads the first rows that are due. It leaves out those behind a failed row of their key, so
    /// that they cannot fill the batch. It has no offset, which would skip a late commit. The
    /// <see cref="Unacknowledged"/> rows have batches of their own.
    /// </summary>
    public async Task<(List<OutboxMessage> Rows, bool IsFull)> ReadBatchAsync(
        DbContext db, List<long> published, CancellationToken stop)
    {
        await outbox.Clock.CompareAsync(db, stop).ConfigureAwait(false);

        // A witness that arrives in between must not release rows by the time from before it.
        var awaitsWitness = outbox.Clock.AwaitsWitness;
        var now = outbox.Clock.DueBy;
        var all = db.Rows<OutboxMessage>().Where(row => row.Topic == topic);
        var failedKeys = all.Where(row => row.Failures > 0)
            .Select(row => row.KeyHash ?? 0);
        var due = all.Where(row => row.NotBefore <= now);
        if (awaitsWitness)
        {
            due = due.Where(row => row.NotBefore == 0 || row.Failures > 0);
        }

        if (published.Count > 0)
        {
            due = due.Where(row => !EF.Parameter(published).Contains(row.Id));
        }

        // Retries sort behind new rows, so under a backlog they need a batch of their own.
        if (_wasFull)
        {
            _wasFull = false;
            var foreign = _foreign;
            var (retries, _) = await ReadFirstAsync(due.Where(row => row.Failures > 0), stop)
                .ConfigureAwait(false);
            _foreign = Math.Max(foreign, _foreign);
            if (retries.Count > 0)
            {
                return (retries, true);
            }
        }

        // A row that waits for peers can precede the failed row, which must not overtake it.
        var unblocked = due.Where(row => row.Failures > 0 || row.KeyHash == null
            || !failedKeys.Contains(row.KeyHash ?? 0)
            || (row.LastError != null && !all.Any(
                other => other.Failures > 0 && other.KeyHash == row.KeyHash && other.Id < row.Id)));
        if (await ReadUnacknowledgedAsync(db, unblocked, stop).ConfigureAwait(false)
            is { Rows.Count: > 0 } repeated)
        {
            return repeated;
        }

        var fresh = await WithoutUnacknowledgedAsync(db, unblocked, stop).ConfigureAwait(false);
        (var rows, _wasFull) = await ReadFirstAsync(fresh, stop).ConfigureAwait(false);
        return (rows, _wasFull);
    }

    /// <summary>Gives each row its <see cref="PublishedMark"/>.</summary>
    public static async Task MarkPublishedAsync(
        DbContext db, IEnumerable<(OutboxMessage Row, string Mark)> rows, CancellationToken stop)
    {
        var changed = rows.Where(each => each.Row.Failures > 0 || each.Row.LastError != each.Mark);
        foreach (var alike in changed.GroupBy(
            each => (HasFailed: each.Row.Failures > 0, each.Mark), each => each.Row.Id))
        {
            var (hasFailed, mark) = alike.Key;
            await db.MessagesWithIds([.. alike]).ExecuteUpdateAsync(
                set =>
                {
                    set.SetProperty(row => row.LastError, mark);
                    if (hasFailed)
                    {
                        // With the time of its retry, it would sort behind later rows of its key.
                        set.SetProperty(row => row.Failures, 0)
                            .SetProperty(row => row.NotBefore, 0L);
                    }
                },
                stop).ConfigureAwait(false);
        }
    }

    /// <summary>Records failures, and the time of each row's next attempt.</summary>
    public async Task PostponeAsync(
        DbContext db, List<(OutboxMessage Row, string Error)> failed, CancellationToken stop)
    {
        foreach (var alike in failed.GroupBy(f => (f.Row.Failures, f.Error), f => f.Row.Id))
        {
            var (failures, error) = alike.Key;
            var next = outbox.Clock.DueBy + (long)PauseAfter(failures + 1).TotalMilliseconds;
            await db.MessagesWithIds([.. alike]).ExecuteUpdateAsync(
                set => set
                    .SetProperty(row => row.Failures, failures + 1)
                    .SetProperty(row => row.NotBefore, next)
                    .SetProperty(row => row.LastError, error),
                stop).ConfigureAwait(false);
            if (failures == 0)
            {
                outbox.Logger.RowsFailed(outbox.Name, alike.Count(), topic, alike.First(), error);
            }
        }
    }

    /// <summary>
    /// Makes the failed rows due whose next attempt is further away than any pause. A clock that
    /// was ahead has set that time, and the later rows of their keys would wait for it too.
    /// </summary>
    public async Task CorrectRetriesAsync(DbContext db, long lastRetryAt, CancellationToken stop)
    {
        var limit = outbox.Clock.Latest + (1000 * RetrySecondsMax) + OutboxClock.Tolerance;
        if (lastRetryAt <= limit)
        {
            return;
        }

        var ids = await db.Rows<OutboxMessage>()
            .Where(row => row.Topic == topic && row.Failures > 0 && row.NotBefore > limit)
            .OrderBy(row => row.Id).Select(row => row.Id).Take(BatchRowsMax)
            .ToListAsync(stop).ConfigureAwait(false);
        var now = outbox.Clock.DueBy;
        await db.MessagesWithIds(ids).Where(row => row.Failures > 0)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.NotBefore, now), stop)
            .ConfigureAwait(false);
    }

    private static IQueryable<OutboxMessage> InOrder(IQueryable<OutboxMessage> rows) =>
        rows.OrderBy(row => row.NotBefore).ThenBy(row => row.Id);

    private async Task<(List<OutboxMessage> Rows, bool IsFull)> ReadUnacknowledgedAsync(
        DbContext db, IQueryable<OutboxMessage> candidates, CancellationToken stop)
    {
        if (Unacknowledged.ChooseRetries(BatchRowsMax) is not [_, ..] ids)
        {
            return ([], false);
        }

        // A new row that has the id of a deleted one must not overtake the rows before it.
        var marked =
            candidates.WithIds(db, ids).Where(row => row.Failures == 0 && row.LastError != null);
        var (rows, isFull) = await ReadFirstAsync(marked, stop).ConfigureAwait(false);
        if (!isFull)
        {
            // Another relay has usually deleted the rest. If not, they count as new rows.
            Unacknowledged.Forget(ids.Except(rows.Select(row => row.Id)));
        }

        return (rows, isFull);
    }

    /// <summary>The rows to leave out can be too many for a statement, so it lists the others.
    /// </summary>
    private async Task<IQueryable<OutboxMessage>> WithoutUnacknowledgedAsync(
        DbContext db, IQueryable<OutboxMessage> candidates, CancellationToken stop)
    {
        if (Unacknowledged.Count == 0)
        {
            return candidates;
        }

        // The id of a deleted row can be used again, so a row must also have its mark.
        var count = BatchRowsMax + _foreign;
        var first = await InOrder(candidates).Take(Unacknowledged.Count + count)
            .Select(row => new { row.Id, IsMarked = row.Failures == 0 && row.LastError != null })
            .ToListAsync(stop).ConfigureAwait(false);
        var fresh = first.Where(row => !row.IsMarked || !Unacknowledged.Contains(row.Id));
        return candidates.WithIds(db, [.. fresh.Take(count).Select(row => row.Id)]);
    }

    private async Task<(List<OutboxMessage> Rows, bool IsFull)> ReadFirstAsync(
        IQueryable<OutboxMessage> candidates, CancellationToken stop)
    {
        var count = _limit + _foreign;
        var first = InOrder(candidates).Take(count).AsAsyncEnumerable();
        List<OutboxMessage> rows = [];
        HashSet<string> others = [];
        var bytes = 0;
        _foreign = 0;
        await foreach (var row in first.WithCancellation(stop).ConfigureAwait(false))
        {
            if (row.Topic != topic)
            {
                // A poll finds only one spelling of such topics.
                _foreign++;
                outbox.Commits.Wake(others.Add(row.Topic) ? [row.Topic] : []);
                continue;
            }

            rows.Add(row);
            bytes += SizeOf(row);
            if (!FitsBatch(rows.Count, bytes))
            {
                // A server also sends the rows that are not read, so the next query asks for fewer.
                _limit = rows.Count;
                return (rows, true);
            }
        }

        var isFull = rows.Count + _foreign == count;
        var isCutShort = isFull && _limit < BatchRowsMax;
        _limit = Math.Min(2 * _limit, BatchRowsMax);

        // A lowered limit must not split the rows that another instance has left to be repeated.
        return isCutShort
            ? await ReadFirstAsync(candidates, stop).ConfigureAwait(false)
            : (rows, isFull);
    }
}
