using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Removes the rows with a partition key, before the node erases that key.</summary>
/// <param name="outbox">The outbox.</param>
/// <param name="topics">The spellings of one topic.</param>
/// <param name="key">The partition key.</param>
internal sealed class KeyedRows(DbOutbox outbox, List<string> topics, string key)
{
    /// <summary>A relay that takes longer for a due row is taken to have stopped.</summary>
    private static readonly TimeSpan RelayWait = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A relay may have read a row that is due, and would publish it after the erasure. So such a
    /// row is left to the relay, and its message is then erased in the topic.
    /// </summary>
    /// <returns>The number of unpublished messages that were deleted.</returns>
    /// <exception cref="GossipException">erase-incomplete.</exception>
    public async Task<int> EraseAsync(DbContext db, CancellationToken stop)
    {
        var (began, deleted) = (outbox.Time.GetTimestamp(), 0);
        var rows = await ReadAsync(db, stop).ConfigureAwait(false);
        while (rows.Count > 0)
        {
            var resting = rows.FindAll(r => r.IsPublished || r.NotBefore > outbox.Clock.DueBy);
            await db.DeleteMessagesAsync([.. resting.Select(row => row.Id)], stop)
                .ConfigureAwait(false);
            deleted += resting.Count(row => !row.IsPublished);
            var due = rows.Except(resting).Select(row => row.Id).ToHashSet();
            if (due.Count == 0)
            {
                break;
            }

            if (outbox.Time.GetElapsedTime(began) > RelayWait)
            {
                await db.DeleteMessagesAsync([.. due], stop).ConfigureAwait(false);
                throw new GossipException(
                    GossipErrorCodes.EraseIncomplete,
                    $"The outbox of {outbox.Name} has not published the due rows with this key "
                    + $"({due.Count}). They are now deleted, but a relay that has read them may "
                    + "still publish them. When the outbox works again, repeat the call.");
            }

            outbox.Commits.Wake([.. topics]);
            await Task.Delay(CheckInterval, outbox.Time, stop).ConfigureAwait(false);
            rows = (await ReadAsync(db, stop).ConfigureAwait(false))
                .FindAll(row => due.Contains(row.Id));
        }

        return deleted;
    }

    /// <summary>A row with instructions has the hash of another key, so its headers decide.
    /// </summary>
    private async Task<List<Row>> ReadAsync(DbContext db, CancellationToken stop)
    {
        var (plain, delayed) = (OutboxWriter.HashOf(key), OutboxWriter.HashOf($"\0{key}"));
#pragma warning disable CA1866 // Not all providers translate the overload for a character.
        var rows = db.Rows<OutboxMessage>()
            .Where(row => topics.Contains(row.Topic)
                && (row.KeyHash == plain || row.KeyHash == delayed || row.Headers.StartsWith("[")))
#pragma warning restore CA1866
            .Select(r => new { r.Id, r.Topic, r.NotBefore, r.Failures, r.LastError, r.Headers });
        List<Row> found = [];
        await foreach (var row in rows.AsAsyncEnumerable().WithCancellation(stop)
            .ConfigureAwait(false))
        {
            if (topics.Contains(row.Topic)
                && RowVersions.TryParse(row.Headers) is { Instructions.LatestKey: null } content
                && content.Headers.GetValueOrDefault(Buckets.KeyHeader) == key)
            {
                found.Add(new(row.Id, row.NotBefore, row is { Failures: 0, LastError: not null }));
            }
        }

        return found;
    }

    private sealed record Row(long Id, long NotBefore, bool IsPublished);
}
