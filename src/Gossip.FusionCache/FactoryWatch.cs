using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion.Backplane;
using ZiggyCreatures.Caching.Fusion.Locking;

namespace Gossip.FusionCache;

/// <summary>
/// Tells a value that <c>GetOrSet</c> has computed from one that <c>Set</c> has changed, for which
/// FusionCache sends the same notification. Only <c>GetOrSet</c> locks the key, and it sends its
/// notification in the flow of execution that has released the lock.
/// </summary>
internal sealed class FactoryWatch(IFusionCacheMemoryLocker locker) : IFusionCacheMemoryLocker
{
    private static readonly AsyncLocal<Release?> LastRelease = new();

    /// <summary>
    /// After a synchronous <c>GetOrSet</c>, its caller still has the release. A <c>Set</c> that
    /// follows has a later timestamp.
    /// </summary>
    public static bool HasComputed(Notification notification) =>
        notification.Action == BackplaneMessageAction.EntrySet
        && LastRelease.Value is { } release
        && release.Key == notification.Key
        && notification.Timestamp < release.Timestamp
        && release.Timestamp <= LocalCache.Now;

    public ValueTask<object?> AcquireLockAsync(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout,
        ILogger? logger, CancellationToken token) => locker.AcquireLockAsync(
        cacheName, cacheInstanceId, operationId, key, timeout, logger, token);

    public object? AcquireLock(
        string cacheName, string cacheInstanceId, string operationId, string key, TimeSpan timeout,
        ILogger? logger, CancellationToken token) =>
        locker.AcquireLock(cacheName, cacheInstanceId, operationId, key, timeout, logger, token);

    public void ReleaseLock(
        string cacheName, string cacheInstanceId, string operationId, string key, object? lockObj,
        ILogger? logger)
    {
        locker.ReleaseLock(cacheName, cacheInstanceId, operationId, key, lockObj, logger);
        LastRelease.Value = new(key, LocalCache.Now);
    }

    public void Dispose() => locker.Dispose();

    private sealed record Release(string Key, long Timestamp);
}
