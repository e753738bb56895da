using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion.Locking;

namespace Gossip.FusionCache;

/// <summary>
/// Lets one factory run for each key. FusionCache's own locker is internal, so
/// <see cref="FactoryWatch"/> cannot wrap it.
/// </summary>
internal sealed class KeyLocks : IFusionCacheMemoryLocker
{
    private readonly Lock _gate = new();

    /// <summary>The locks that are held or awaited.</summary>
    private readonly Dictionary<string, (SemaphoreSlim Lock, int Users)> _locks = [];

    public async ValueTask<object?> AcquireLockAsync(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout,
        ILogger? logger, CancellationToken token)
    {
        var (semaphore, isHeld) = (AddUser(key), false);
        try
        {
#pragma warning disable RS0030 // The timeout is FusionCache's, which always uses real time.
            isHeld = await semaphore.WaitAsync(timeout, token).ConfigureAwait(false);
#pragma warning restore RS0030
            return isHeld ? semaphore : null;
        }
        finally
        {
            RemoveUserUnless(isHeld, key);
        }
    }

    public object? AcquireLock(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout,
        ILogger? logger, CancellationToken token)
    {
        var (semaphore, isHeld) = (AddUser(key), false);
        try
        {
            isHeld = semaphore.Wait(timeout, token);
            return isHeld ? semaphore : null;
        }
        finally
        {
            RemoveUserUnless(isHeld, key);
        }
    }

    public void ReleaseLock(
        string cacheName, string cacheInstanceId, string operationId, string key, object? lockObj,
        ILogger? logger)
    {
        if (lockObj is SemaphoreSlim semaphore)
        {
            semaphore.Release();
            RemoveUser(key);
        }
    }

    public void Dispose()
    {
        // A semaphore whose wait handle is not used holds no resources.
    }

    private SemaphoreSlim AddUser(string key)
    {
        lock (_gate)
        {
            var (semaphore, users) = _locks.TryGetValue(key, out var used) ? used : (new(1), 0);
            _locks[key] = (semaphore, users + 1);
            return semaphore;
        }
    }

    private void RemoveUserUnless(bool isHeld, string key)
    {
        if (!isHeld)
        {
            RemoveUser(key);
        }
    }

    private void RemoveUser(string key)
    {
        lock (_gate)
        {
            if (_locks.Remove(key, out var used) && used.Users > 1)
            {
                _locks[key] = (used.Lock, used.Users - 1);
            }
        }
    }
}
