using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache;

/// <summary>
/// Takes part in building a cache, because the backplane needs its options, its memory cache and
/// its locker, which a finished cache does not expose.
/// </summary>
internal sealed class CacheSetup(IFusionCacheBuilder builder)
{
    private FusionCacheOptions? _options;
    private FusionCacheOptions? _copy;
    private MemoryCache? _memory;

    /// <summary>Runs when the build begins, and so after all calls of the application.</summary>
    public void Prepare(FusionCacheOptions options)
    {
        if (ReferenceEquals(options, _copy))
        {
            return;
        }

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

    /// <summary>
    /// Refuses wrong options at the host's start, instead of in the first request. It works on a
    /// copy, because building the cache would also connect to its distributed cache.
    /// </summary>
    public void Check(IServiceProvider services)
    {
        if (_options is not null)
        {
            return;
        }

        var isDefault = builder.CacheName == FusionCacheOptions.DefaultCacheName;
        var registered = builder.UseRegisteredOptions
            ? services.GetService<IOptionsMonitor<FusionCacheOptions>>()
                ?.Get(isDefault ? Options.DefaultName : builder.CacheName)
            : null;
        var options = _copy = (registered ?? builder.Options)?.Duplicate() ?? new();
        builder.SetupOptionsAction?.Invoke(options);

        // The actions of WithOptions are not public. Without them, Connect refuses the cache later.
        var actions =
            builder.GetType().GetProperty("SetupOptionsActionAdvanced")?.GetValue(builder);
        (actions as Action<IServiceProvider, FusionCacheOptions>)?.Invoke(services, options);
        var entries = (builder.DefaultEntryOptions ?? options.DefaultEntryOptions).Duplicate();
        builder.SetupDefaultEntryOptionsAction?.Invoke(entries);
        RequireNotifications(entries, options.TagsDefaultEntryOptions);
    }

    public void Connect(IServiceProvider services, IFusionCache cache)
    {
        RequireNotifications(cache.DefaultEntryOptions, _options!.TagsDefaultEntryOptions);
        var host = services.GetRequiredService<BackplaneHost>();
        TagCascade.Disable(cache, _options);
        cache.SetupBackplane(new GossipBackplane(host, cache, _options.Duplicate(), _memory!));
    }

    /// <summary>Skipping for one call or one key is deliberate, but a default covers removals too.
    /// </summary>
    private void RequireNotifications(FusionCacheEntryOptions entries, FusionCacheEntryOptions tags)
    {
        if (entries.SkipBackplaneNotifications || tags.SkipBackplaneNotifications)
        {
            throw new InvalidOperationException(
                $"The default entry options of the cache '{builder.CacheName}' or of its tags have "
                + "SkipBackplaneNotifications, so other instances would keep what this one "
                + "removes. Turn it off there. With this backplane, GetOrSet does not need it.");
        }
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
