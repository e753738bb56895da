using System.Collections.Concurrent;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// A few read-only connections beside the writer, which see committed data. Each read is one
/// statement or transaction, so it sees one state.
/// </summary>
internal sealed class SqlReaders(ISqlDatabase database, SqlWriter writer, SqlStore store)
    : IAsyncDisposable
{
    private readonly SemaphoreSlim _room = new(database.ReadersMax);
    private readonly ConcurrentBag<SqlSession> _idle = [];
    private volatile bool _isClosed;

    /// <summary>Waits for the reads that run, then closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        for (var i = 0; i < database.ReadersMax; i++)
        {
            await _room.WaitAsync().ConfigureAwait(false);
        }

        while (_idle.TryTake(out var session))
        {
            session.Dispose();
        }

        // Reads that still wait find the store closed.
        _room.Release(database.ReadersMax);
    }

    /// <summary>Reads tables that contain every commit, so the tail is merged first.</summary>
    public Task<T> ReadAsync<T>(Func<SqlSession, T> read, CancellationToken stop) =>
        ReadAsync(read, needsMerge: writer.Tail.MayHold(topic: null), stop);

    /// <summary>As above, for a read that concerns one topic only.</summary>
    public Task<T> ReadAsync<T>(TopicId topic, Func<SqlSession, T> read, CancellationToken stop) =>
        ReadAsync(read, needsMerge: writer.Tail.MayHold(topic), stop);

    /// <summary>Reads something that no commit in the tail changes.</summary>
    public Task<T> ReadBesideTailAsync<T>(Func<SqlSession, T> read, CancellationToken stop) =>
        ReadAsync(read, needsMerge: false, stop);

    /// <summary>Reads on another thread than the caller's, since the disk may block it.</summary>
    public Task<T> ReadAsync<T>(
        Func<SqlSession, T> read, bool needsMerge, CancellationToken stop) =>
        ReadToEndAsync(read, needsMerge, stop).AbandonOn(stop);

    private async Task<T> ReadToEndAsync<T>(
        Func<SqlSession, T> read, bool needsMerge, CancellationToken stop)
    {
        T result = default!;
        if (needsMerge && await writer
            .MergeOrPreviewAsync(session => result = Read(read, session), stop)
            .ConfigureAwait(false))
        {
            return result;
        }

        await _room.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await database.RunAsync(() => Read(read), stop).ConfigureAwait(false);
        }
        finally
        {
            _room.Release();
        }
    }

    private T Read<T>(Func<SqlSession, T> read)
    {
        if (_isClosed)
        {
            throw StoreException.Closed(database.Name);
        }

        using var _ = CpuProfile.Measure(Stage.Read);
        SqlSession? session = null;
        try
        {
            session = _idle.TryTake(out var idle) ? idle : database.OpenReader();
            var result = Read(read, session);
            _idle.Add(session);
            return result;
        }
        catch (Exception e)
        {
            // A connection that failed may be in any state; the next read opens a fresh one.
            session?.Dispose();
            if (database.Map(e) is var mapped && mapped != e)
            {
                throw mapped;
            }

            throw;
        }
    }

    private T Read<T>(Func<SqlSession, T> read, SqlSession session)
    {
        try
        {
            return read(session);
        }
        catch (InvariantException e) when (e.UnknownTopic is TopicId topic && store.MustHave(topic))
        {
            // Readers are not fenced, so they can notice lost commits before the writer does.
            throw new StoreException(
                StoreFault.Io,
                "The database has lost a topic that this instance has joined, as in a failover or "
                + "a restore.");
        }
        catch (DamagedRowException damage)
        {
            var explained = SqlDamage.Explain(session, damage);
            if (explained is StoreException { Entry: not null } found)
            {
                store.Observer?.NoteDamage(found);
            }

            throw explained;
        }
    }
}
