namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Bounds the pages that are read for one peer and not sent yet. It sends a few pulls per topic at
/// a time.
/// </summary>
internal sealed class PageReads
{
    private const int AtOnceMax = 8;

    private readonly SemaphoreSlim _room = new(AtOnceMax);
    private int _count;

    /// <summary>Waits for a turn to read a page; false when too many pulls wait.</summary>
    public async Task<bool> BeginAsync(CancellationToken stop)
    {
        if (Interlocked.Increment(ref _count) > WireLimits.TopicsMax)
        {
            Interlocked.Decrement(ref _count);
            return false;
        }

        await _room.WaitAsync(stop).ConfigureAwait(false);
        return true;
    }

    public void End()
    {
        Interlocked.Decrement(ref _count);
        _room.Release();
    }
}
