namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>
/// Uses the store on behalf of a caller: turns its errors into a <see cref="GossipException"/> with
/// a code and advice, and refuses calls once the node has begun to stop.
/// </summary>
internal class StoreAccess(IEntryStore store)
{
    private readonly Lock _gate = new();
    private Task? _testWrite;
    private volatile bool _isStopping;

    /// <summary>The store itself, for code that handles a <see cref="StoreException"/>.</summary>
    public IEntryStore Store => store;

    public StoreFeatures Features { get; } = StoreFeatures.Of(store);

    public virtual bool IsStopping => _isStopping;

    /// <summary>Returns an access for one reader, whose calls wait through an outage.</summary>
    public StoreAccess Waiting(StoreWaits waits, CancellationToken stop) =>
        new WaitingAccess(this, waits, stop);

    /// <summary>Refuses all later calls.</summary>
    public void BeginStop() => _isStopping = true;

    /// <exception cref="GossipException">stopped.</exception>
    public void ThrowIfStopping()
    {
        if (IsStopping)
        {
            throw CallErrors.Stopped;
        }
    }

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public virtual async Task<T> AskAsync<T>(Func<IEntryStore, Task<T>> ask)
    {
        ThrowIfStopping();
        try
        {
            return await ask(store).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            ThrowIfStopping();
            throw CallErrors.Of(e);
        }
    }

    /// <summary>As <see cref="AskAsync{T}"/>, without a result.</summary>
    public async Task DoAsync(Func<IEntryStore, Task> work) => await AskAsync(async s =>
    {
        await work(s).ConfigureAwait(false);
        return true;
    }).ConfigureAwait(false);

    /// <summary>Tests the store. Concurrent callers share a test, as each flushes.</summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public Task TryWriteAsync()
    {
        lock (_gate)
        {
            return _testWrite is { IsCompleted: false }
                ? _testWrite
                : _testWrite = store.TryWriteAsync(CancellationToken.None).ObserveFailure();
        }
    }

    private sealed class WaitingAccess(StoreAccess plain, StoreWaits waits, CancellationToken stop)
        : StoreAccess(plain.Store)
    {
        public override bool IsStopping => plain.IsStopping;

        public override Task<T> AskAsync<T>(Func<IEntryStore, Task<T>> ask) =>
            waits.RepeatAsync(() => plain.AskAsync(ask), stop);
    }
}
