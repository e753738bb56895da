using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Deletes the records that are older than the inbox's retention.</summary>
internal sealed class InboxCleaner(DbOutbox outbox)
{
    public const string JobName = "inbox-cleanup";

    /// <summary>A statement deletes about this many records, so that its locks are brief.</summary>
    private const int RecordsPerStatement = 5000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>An outage counts as ended only when this job works again too.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>A time server corrects a machine's clock within this time after a boot.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan SettlingCheckInterval = TimeSpan.FromSeconds(1);

    private readonly long _startedAt = outbox.Time.GetTimestamp();

    public PackageJob Job => new(JobName, "delete its old records", DeleteAllOldAsync)
    {
        Interval = Interval,
        RetryDelay = RetryDelay,
        LogFailure = failure => outbox.Logger.InboxNotCleaned(outbox.Name, failure),
    };

    private async Task DeleteAllOldAsync(CancellationToken stop)
    {
        using var untraced = OutboxSpans.EnterUntraced();
        var hasMore = outbox.Options.InboxRetention != Timeout.InfiniteTimeSpan;
        while (hasMore)
        {
            hasMore =
                await outbox.UseContextAsync(db => DeleteAsync(db, stop)).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether there may be more to delete.</summary>
    private async Task<bool> DeleteAsync(DbContext db, CancellationToken stop)
    {
        await outbox.Clock.CompareAsync(db, stop).ConfigureAwait(false);
        await WaitForSettledClockAsync(stop).ConfigureAwait(false);
        var limit = outbox.Clock.Earliest - (long)outbox.Options.InboxRetention.TotalMilliseconds;
        var last = await db.Rows<InboxRecord>().Where(record => record.HandledAt < limit)
            .OrderBy(record => record.HandledAt).Take(RecordsPerStatement)
            .MaxAsync(record => (long?)record.HandledAt, stop).ConfigureAwait(false);
        return last is { } time
            && await db.DeleteRecordsUpToAsync(time, stop).ConfigureAwait(false)
                >= RecordsPerStatement;
    }

    /// <summary>Deleting can wait, so it does not rely on a clock that has only just started.
    /// </summary>
    private async Task WaitForSettledClockAsync(CancellationToken stop)
    {
        var (clock, time) = (outbox.Clock, outbox.Time);
        while (!clock.IsFromDatabase
            && (clock.AwaitsWitness || time.GetElapsedTime(_startedAt) < SettlingTime))
        {
            await Task.Delay(SettlingCheckInterval, time, stop).ConfigureAwait(false);
        }
    }
}
