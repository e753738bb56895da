namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>Lets asynchronous callers take turns on one session. Thread-safe.</summary>
internal sealed class SharedSession<TSession>(SeatedDatabase database, TSession session)
    : IDisposable
    where TSession : SqlSession
{
    private readonly SemaphoreSlim _turn = new(1);
    private volatile bool _isClosed;

    /// <summary>Use it only in work that was given to <see cref="RunAsync"/>.</summary>
    public TSession Session => session;

    /// <summary>Runs on another thread than the caller's, because the driver blocks it.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public async Task<T> RunAsync<T>(Func<T> work, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return _isClosed
                ? throw StoreException.Closed(database.Name)
                : await database.RunAsync(work, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (database.Map(e) is var mapped && mapped != e)
        {
            throw mapped;
        }
        finally
        {
            _turn.Release();
            CloseIfIdle();
        }
    }

    /// <summary>A call that hangs on an unreachable server closes the connection when it ends.
    /// </summary>
    public void Dispose()
    {
        _isClosed = true;
        CloseIfIdle();
    }

    private void CloseIfIdle()
    {
        if (_isClosed && _turn.Wait(0))
        {
            session.Dispose();
            _turn.Release();
        }
    }
}
