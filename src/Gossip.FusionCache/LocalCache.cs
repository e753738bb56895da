using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache;

/// <summary>
/// Changes the entries of one cache on this instance only. FusionCache ignores a notification
/// whose timestamp is older than the entry's, so this class repeats each change through the
/// cache's own methods, which need no timestamp.
/// </summary>
/// <remarks>
/// With a distributed cache, a timestamp on this instance also judges the shared entries, and
/// FusionCache deletes those that it finds invalid for all instances. The time at which a change
/// arrives must therefore never count as the time at which it was made.
/// </remarks>
internal sealed class LocalCache(
    IFusionCache cache, FusionCacheOptions options, MemoryCache memory, TagMarkers markers,
    Func<BackplaneMessage, ValueTask> notify, BackplaneHost host)
{
    /// <summary>Clocks that differ by less cost too few cache hits for a warning.</summary>
    private static readonly TimeSpan ClockToleranceMax = TimeSpan.FromSeconds(5);

    /// <summary>Removals wait behind a read of the distributed cache for at most this long.
    /// </summary>
    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(10);

    private readonly string _keyPrefix = options.CacheKeyPrefix ?? "";
    private readonly FusionCacheEntryOptions _localOnly = options.TagsDefaultEntryOptions
        .Duplicate().SetSkipDistributedCacheWrite(true, skipBackplaneNotifications: true);

    private readonly AnnouncedWrites _writes = new();

    /// <summary>When each key was last expired or removed, which can renew its timestamp.</summary>
    private readonly AnnouncedWrites _invalidations = new();
    private readonly Lock _gate = new();

    /// <summary>The highest timestamp that an entry of this cache is known to have.</summary>
    private long _highest;

    /// <summary>When this class last expired an entry, which renews its timestamp.</summary>
    private long _expiredAt;

    /// <summary>Since when this cache has kept its entries and markers.</summary>
    private long _keptSince = Now;
    private long _drops;
    private long _dropsCaughtUp;
    private bool _hasWarnedOfClock;
    private Task _notifying = Task.CompletedTask;

    public string Name => cache.CacheName;

#pragma warning disable RS0030 // FusionCache always uses the system's clock.
    /// <summary>The time as FusionCache writes it into its timestamps.</summary>
    public static long Now => TimeProvider.System.GetUtcNow().UtcTicks;
#pragma warning restore RS0030

    /// <summary>Records a change that this cache has made, and returns it as it must be sent.
    /// </summary>
    public Notification RecordOwn(Notification own)
    {
        NoteWrite(own);
        if (markers.TagOf(own) is not { } tag)
        {
            RecordAndCheckOrder(own);
            return own;
        }

        if (!cache.HasDistributedCache)
        {
            markers.NoteClear(tag, own.Timestamp);
            DropEntriesIfClockWentBack();
            return own;
        }

        // Only the instance that removes a tag knows which writes came first. With correct clocks,
        // none of them is in the future, and the removal keeps its own time.
        var highest = Interlocked.Read(ref _highest);
        var removal = highest > Now ? own with { Timestamp = highest } : own;
        RaiseMarker(tag, removal.Timestamp);
        return removal;
    }

    /// <summary>Covers the entries that were written without a notification.</summary>
    public void NoteClock() => NoteTimestamp(Now);

    public async ValueTask ApplyAsync(Notification notification, CancellationToken stop)
    {
        if (options.IgnoreIncomingBackplaneNotifications)
        {
            return;
        }

        // An entry from the distributed cache keeps the timestamp of the instance that wrote it.
        if (cache.HasDistributedCache)
        {
            NoteWrite(notification);
        }

        if (markers.TagOf(notification) is { } tag)
        {
            await RemoveTagAsync(tag, notification.Timestamp, stop).ConfigureAwait(false);
            return;
        }

        // A change that is out of order is late or has a wrong time, so the distributed cache must
        // decide. FusionCache can judge a write that is in order. A newer local entry is then one
        // that auto-recovery has yet to write to the distributed cache, and it must stay.
        if (cache.HasDistributedCache && !RecordAndCheckOrder(notification))
        {
            RemoveEntry(notification.Key);
        }
        else if (!cache.HasDistributedCache
            || notification.Action != BackplaneMessageAction.EntrySet)
        {
            await InvalidateAsync(notification, stop).ConfigureAwait(false);
        }

        // Auto-recovery needs the real timestamp, or it would discard a newer change of its own.
        if (!await TryNotifyAsync(notification, stop).ConfigureAwait(false))
        {
            await InvalidateAsync(notification, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Removes all local entries, and returns their number.</summary>
    public int DropEntries()
    {
        if (options.IgnoreIncomingBackplaneNotifications)
        {
            return 0;
        }

        // Markers go last, because an entry that one of them covers would be valid again.
        var keys = memory.Keys.OfType<string>().Where(IsOwnEntry).OrderBy(markers.IsMarker)
            .ToList();
        keys.ForEach(memory.Remove);
        Interlocked.Exchange(ref _keptSince, Now);
        Interlocked.Increment(ref _drops);
        return keys.Count;
    }

    /// <summary>
    /// Applies a clearing that was missed before the last drop. FusionCache reads the markers of
    /// other tags from the distributed cache again, but it reads these two only once.
    /// </summary>
    public async Task CatchUpWithClearsAsync(CancellationToken stop)
    {
        var drops = Interlocked.Read(ref _drops);
        if (drops == Interlocked.Read(ref _dropsCaughtUp)
            || !cache.HasDistributedCache || options.DisableTagging)
        {
            return;
        }

        var read = _localOnly.Duplicate().SetSkipMemoryCache();
        read.ReThrowDistributedCacheExceptions = true;
        foreach (var tag in markers.ClearTags)
        {
            var time = await cache.GetOrDefaultAsync(markers.KeyOf(tag), 0L, read, stop).AsTask()
                .WaitAsync(ReadTimeMax, host.Time, stop).ConfigureAwait(false);
            if (time > 0)
            {
                markers.Raise(tag, time);
            }
        }

        Interlocked.Exchange(ref _dropsCaughtUp, drops);
    }

    /// <summary>
    /// FusionCache answers a write by reading the distributed cache. Returns false if that hangs,
    /// and for all notifications until it has ended.
    /// </summary>
    private async Task<bool> TryNotifyAsync(Notification notification, CancellationToken stop)
    {
        if (!_notifying.IsCompleted)
        {
            return false;
        }

        _notifying = notify(notification.ToMessage()).AsTask();
        try
        {
            await _notifying.WaitAsync(ReadTimeMax, host.Time, stop)
                .ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private async ValueTask InvalidateAsync(Notification notification, CancellationToken stop)
    {
        // Expiring renews an entry's timestamp, which would bring back a value that was cleared.
        var key = notification.Key;
        if (notification.Action == BackplaneMessageAction.EntryRemove
            || notification.Timestamp <= markers.EmptiedAt)
        {
            RemoveEntry(key);
        }
        else if (IsOwnEntry(key))
        {
            // The value stays available to fail-safe.
            await cache.ExpireAsync(key[_keyPrefix.Length..], _localOnly, stop)
                .ConfigureAwait(false);

            // The renewed timestamp would hide a write whose notification is still on its way.
            _expiredAt = Now;
            _invalidations.Record(notification with { Timestamp = _expiredAt });
        }
    }

    /// <summary>
    /// Records a change, and returns whether it is newer than those that it conflicts with. Two
    /// expiries do not conflict, so the second one leaves the value to fail-safe.
    /// </summary>
    private bool RecordAndCheckOrder(Notification change)
    {
        if (change.Action == BackplaneMessageAction.EntrySet)
        {
            var isNewestWrite = _writes.Record(change);
            return isNewestWrite && _invalidations.Precede(change);
        }

        _invalidations.Record(change);
        return _writes.Precede(change);
    }

    private void RemoveEntry(string key)
    {
        if (IsOwnEntry(key))
        {
            memory.Remove(key);
        }
    }

    private async ValueTask RemoveTagAsync(string tag, long timestamp, CancellationToken stop)
    {
        if (options.DisableTagging)
        {
            // Another instance uses tags, and this one cannot tell which entries they cover.
            DropEntries();
        }
        else if (cache.HasDistributedCache)
        {
            // Fail-safe would still return an old value whose timestamp was renewed since then.
            if (tag == options.InternalStrings.ClearRemoveTag && timestamp <= _expiredAt)
            {
                DropEntries();
            }

            // A newer removal may have been dropped or never seen. Without a local marker,
            // FusionCache reads the newest one from the distributed cache.
            if (timestamp > Interlocked.Read(ref _keptSince) || markers.IsKeptLocally(tag))
            {
                RaiseMarker(tag, timestamp);
            }
        }
        else
        {
            await RemoveTagNowAsync(tag, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Without a distributed cache, all timestamps are from this machine's clock.
    /// </summary>
    private async ValueTask RemoveTagNowAsync(string tag, CancellationToken stop)
    {
        markers.NoteClear(tag, Now);
        var allowsFailSafe = tag == options.InternalStrings.ClearExpireTag;
        var removal = markers.ClearTags.Contains(tag)
            ? cache.ClearAsync(allowsFailSafe, _localOnly, stop)
            : cache.RemoveByTagAsync(tag, _localOnly, stop);
        await removal.ConfigureAwait(false);
        DropEntriesIfClockWentBack();
    }

    /// <summary>The removal of a tag misses the entries whose timestamps are in the future.
    /// </summary>
    private void DropEntriesIfClockWentBack()
    {
        if (Interlocked.Read(ref _highest) > Now)
        {
            Interlocked.Exchange(ref _highest, 0);
            host.Logger.EntriesDropped(
                LogLevel.Warning, Name, DropEntries(), "the clock has gone back");
        }
    }

    private void RaiseMarker(string tag, long timestamp)
    {
        markers.Raise(tag, timestamp);
        var lead = TimeSpan.FromTicks(timestamp - Now);
        if (lead > ClockToleranceMax && !Interlocked.Exchange(ref _hasWarnedOfClock, true))
        {
            host.Logger.ClockAhead(Name, lead);
        }
    }

    private void NoteWrite(Notification notification)
    {
        if (notification.Action == BackplaneMessageAction.EntrySet)
        {
            NoteTimestamp(notification.Timestamp);
        }
    }

    private void NoteTimestamp(long timestamp)
    {
        lock (_gate)
        {
            _highest = Math.Max(_highest, timestamp);
        }
    }

    /// <summary>The application may keep values of its own in the same memory cache.</summary>
    private bool IsOwnEntry(string key) => key.StartsWith(_keyPrefix, StringComparison.Ordinal)
        && memory.Get(key)?.GetType().Assembly == typeof(IFusionCache).Assembly;
}
