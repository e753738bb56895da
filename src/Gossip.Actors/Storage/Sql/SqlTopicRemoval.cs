using System.Collections.Concurrent;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Runs the steps of <see cref="SqlLeftTopics"/> between other writes.</summary>
internal sealed class SqlTopicRemoval(SqlStore store, SqlReaders reads, DeliveredCache cache)
{
    /// <summary>
    /// The most live data in a SQLite file that is compacted while the node runs: all writes wait
    /// for about a second.
    /// </summary>
    private const long CompactedBytesMax = 64 * 1024 * 1024;

    /// <summary>Less free space in the file is not worth a compaction.</summary>
    private const long FreeBytesMin = 1024 * 1024;

    /// <summary>
    /// The topics that may have rows to delete. The marks of all topics that were ever left stay,
    /// so they are searched only once, for what an earlier run has not finished.
    /// </summary>
    private readonly ConcurrentDictionary<TopicId, bool> _undeleted = new();
    private volatile bool _hasSearched;

    public async Task LeaveAsync(TopicRef topic, CancellationToken stop)
    {
        await store.Writer.WriteAsync((session, _) => Mark(session, topic), stop)
            .ConfigureAwait(false);
        cache.Forget(topic.Id);
    }

    public Task RenameAsync(IReadOnlyList<TopicRef> topics, CancellationToken stop) =>
        store.Writer.WriteAsync(
            (session, _) => session.Transact(() =>
            {
                foreach (var (id, name) in topics)
                {
                    session.Run(
                        "UPDATE topics SET name = ?2 WHERE id = ?1", id.Hash.ToArray(), name.Value);
                }
            }),
            stop);

    public async Task DeleteLeftAsync(CancellationToken stop)
    {
        var left = await FindUndeletedAsync(stop).ConfigureAwait(false);
        foreach (var topic in left)
        {
            for (var hasMore = true; hasMore;)
            {
                await store.Writer
                    .WriteAsync(
                        (session, topics) => hasMore = DeleteSome(session, topics, topic), stop)
                    .ConfigureAwait(false);
            }

            // The last commit of the topic may have filled the cache after it was left.
            cache.Forget(topic);
        }

        if (left.Length > 0 && store is SqliteStore file)
        {
            // If this fails, as on a full disk, the free pages are still reused.
            await ShrinkAsync(file, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task ShrinkAsync(SqliteStore file, CancellationToken stop)
    {
        var (all, free) = await file.Writer
            .WithAsync(
                (session, _) => session
                    .Rows(
                        "SELECT page_count * page_size, freelist_count * page_size "
                        + "FROM pragma_page_count, pragma_freelist_count, pragma_page_size")
                    .Select(row => (row.GetInt64(0), row.GetInt64(1))).Single(),
                stop)
            .ConfigureAwait(false);
        if (free >= FreeBytesMin && all - free <= CompactedBytesMax)
        {
            await file.CompactAsync(stop).ConfigureAwait(false);
            await file.Writer
                .DoAsync((session, _) => session.Scalar("PRAGMA wal_checkpoint(TRUNCATE)"), stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>The topic is noted first, because a write that fails may still mark it.</summary>
    private void Mark(SqlSession session, TopicRef topic)
    {
        _undeleted[topic.Id] = true;
        session.Transact(() => SqlLeftTopics.Mark(session, topic));
    }

    private bool DeleteSome(SqlSession session, SqlTopicCache topics, TopicId topic)
    {
        var hasMore = true;
        session.Transact(() => hasMore = SqlLeftTopics.DeleteSome(session, topics, topic));
        if (!hasMore)
        {
            _undeleted.TryRemove(topic, out _);
        }

        return hasMore;
    }

    private async Task<TopicId[]> FindUndeletedAsync(CancellationToken stop)
    {
        if (!_hasSearched)
        {
            var stored = await reads.ReadBesideTailAsync(SqlLeftTopics.Undeleted, stop)
                .ConfigureAwait(false);
            Array.ForEach(stored, topic => _undeleted[topic] = true);
            _hasSearched = true;
        }

        return [.. _undeleted.Keys];
    }
}
