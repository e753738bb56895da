using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache;

/// <summary>
/// Takes part in building a cache, because the backplane needs its options, its memory cache and
/// its locker, which a finished cache does not expose.
/// </summary>
internal sealed class CacheSetup(IFusionCacheBuilder builder)
{
    private FusionCacheOptions? _options;
    private MemoryCache? _memory;

    /// <summary>Runs when the build begins, and so after all calls of the application.</summary>
    public void Prepare(FusionCacheOptions options)
    {
        _options = options;
        var memory = Choice(
            builder.UseRegisteredMemoryCache, builder.MemoryCacheServiceKey,
            builder.MemoryCacheFactory, builder.MemoryCache, builder.ThrowIfMissingMemoryCache);
        var locker = Choice(
            builder.UseRegisteredMemoryLocker, builder.MemoryLockerServiceKey,
            builder.MemoryLockerFactory, builder.MemoryLocker, builder.ThrowIfMissingMemoryLocker);
        builder.WithMemoryCache(services => _memory = RequireListable(memory(services)));
        builder.WithMemoryLocker(services => new FactoryWatch(locker(services) ?? new KeyLocks()));

        // Subscribing does not block here. In the background, it would be skipped if a short job
        // disposed of its cache first, and the job's changes would never be sent.
        options.WaitForInitialBackplaneSubscribe = true;

        // Without a distributed cache, the advisor recommends SkipBackplaneNotifications. That is
        // not needed with FactoryWatch, and it would keep removals from the other instances.
        options.EnableBestPracticesAdvisor &= builder.UseRegisteredDistributedCache
            || builder.DistributedCacheFactory is not null || builder.DistributedCache is not null;
    }

    public void Connect(IServiceProvider services, IFusionCache cache)
    {
        var host = services.GetRequiredService<BackplaneHost>();
        TagCascade.Disable(cache, _options!);
        cache.SetupBackplane(new GossipBackplane(host, cache, _options!.Duplicate(), _memory!));
    }

    /// <summary>Returns a function that finds the part that the application chose, if any.
    /// </summary>
    private static Func<IServiceProvider, T?> Choice<T>(
        bool isRegistered, object? key, Func<IServiceProvider, T>? factory, T? instance,
        bool isRequired)
        where T : class => services =>
        {
            var part = !isRegistered ? factory?.Invoke(services) ?? instance
                : key is null ? services.GetService<T>()
                : services.GetKeyedService<T>(key);
            return part is null && isRequired
                ? throw new InvalidOperationException(
                    $"The cache is configured to use an {typeof(T).Name}, but there is none.")
                : part;
        };

    private static MemoryCache RequireListable(IMemoryCache? chosen) => chosen switch
    {
        null => new(new MemoryCacheOptions()),
        MemoryCache memory => memory,
        _ => throw new InvalidOperationException(
            $"WithGossipBackplane cannot use the memory cache {chosen.GetType()}, because it must "
            + "list the entries to drop them after a missed change. Use a MemoryCache, or let "
            + "FusionCache create its own."),
    };
}
