using System.Collections.Concurrent;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache;

/// <summary>
/// The times at which tags were removed from one cache, on this instance only. FusionCache keeps
/// each in a marker entry, and entries that have the tag and no later timestamp are invalid.
/// Clearing uses two special tags.
/// </summary>
internal sealed class TagMarkers(
    IFusionCache cache, FusionCacheOptions options, Action<BackplaneMessage> notify)
{
    private readonly string _prefix =
        options.CacheKeyPrefix + options.InternalStrings.TagCacheKeyPrefix;

    private readonly FusionCacheEntryOptions _localOnly = options.TagsDefaultEntryOptions
        .Duplicate().SetSkipDistributedCache(true, skipBackplaneNotifications: true)
        .SetAllowStaleOnReadOnly(true);

    /// <summary>FusionCache still applies a clearing after its marker was dropped.</summary>
    private readonly ConcurrentDictionary<string, long> _clearedAt = [];
    private readonly Lock _gate = new();

    public string[] ClearTags =>
        [options.InternalStrings.ClearRemoveTag, options.InternalStrings.ClearExpireTag];

    /// <summary>The time of the last clearing that left no values for fail-safe.</summary>
    public long EmptiedAt => _clearedAt.GetValueOrDefault(options.InternalStrings.ClearRemoveTag);

    public bool IsMarker(string key) => key.StartsWith(_prefix, StringComparison.Ordinal);

    /// <summary>Returns the tag that a notification removes, or null.</summary>
    public string? TagOf(Notification notification) =>
        notification.Action == BackplaneMessageAction.EntrySet && IsMarker(notification.Key)
            ? notification.Key[_prefix.Length..]
            : null;

    /// <summary>Returns the key of a marker, without the cache's prefix.</summary>
    public string KeyOf(string tag) => options.InternalStrings.TagCacheKeyPrefix + tag;

    /// <summary>Whether FusionCache would not ask the distributed cache for a marker.</summary>
    public bool IsKeptLocally(string tag) =>
        ClearTags.Contains(tag) || cache.TryGet<long>(KeyOf(tag), _localOnly).HasValue;

    /// <summary>
    /// Sets a marker unless it has a later time already. A removal that arrives late would
    /// otherwise bring back the entries that a newer one has covered.
    /// </summary>
    public void Raise(string tag, long timestamp)
    {
        lock (_gate)
        {
            var stored = cache.GetOrDefault(KeyOf(tag), 0L, _localOnly);
            var current = Math.Max(stored, _clearedAt.GetValueOrDefault(tag));
            var raised = Math.Max(current, timestamp);
            NoteClear(tag, raised);
            var marker = new Notification(BackplaneMessageAction.EntrySet, _prefix + tag, raised);
            notify(marker.ToMessage());
        }
    }

    /// <summary>Records the time of a removal if it has cleared the cache.</summary>
    public void NoteClear(string tag, long timestamp)
    {
        if (ClearTags.Contains(tag))
        {
            _clearedAt[tag] = timestamp;
        }
    }
}
