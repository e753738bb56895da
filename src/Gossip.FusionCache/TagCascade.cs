using System.Reflection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache;

/// <summary>
/// When <c>TryGet</c> finds an entry that the removal of a tag or a clearing has covered,
/// FusionCache deletes its key everywhere, without looking at what the distributed cache holds by
/// then. That is not needed, because every read checks the markers, as <c>GetOrSet</c> shows.
/// </summary>
internal static class TagCascade
{
    /// <summary>
    /// FusionCache has no setting for these options. If a later version lacks the field, such a
    /// read can cost a cache miss, but never returns a wrong value.
    /// </summary>
    private static readonly FieldInfo? EntryOptions =
        typeof(ZiggyCreatures.Caching.Fusion.FusionCache).GetField(
            "_cascadeRemoveByTagEntryOptions", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>Makes reads change nothing, unless the application has asked for removals.
    /// </summary>
    public static void Disable(IFusionCache cache, FusionCacheOptions options)
    {
        if (cache is ZiggyCreatures.Caching.Fusion.FusionCache { HasDistributedCache: true }
            && options.RemoveByTagBehavior == RemoveByTagBehavior.Expire
            && EntryOptions?.GetValue(cache) is FusionCacheEntryOptions cascade)
        {
            // A local expiry renews the copy's timestamp, which would hide a newer shared value.
            cascade.SkipMemoryCacheWrite = true;
            cascade.SetSkipDistributedCacheWrite(true, skipBackplaneNotifications: true);
        }
    }
}
