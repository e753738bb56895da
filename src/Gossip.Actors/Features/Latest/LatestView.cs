using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>Reads and watches the keys of one topic, without decoding values. Thread-safe.
/// </summary>
internal sealed class LatestView(
    NodeContext node, LatestReader reader, LatestFollower follower, CancellationToken closed)
{
    private readonly LatestWatchers _watchers = reader.Watchers;

    private long Now => node.Clock.Judge().ExpiredBy;

    /// <inheritdoc cref="LatestReader.FindWinner"/>
    public KeyedWrite? FindWinner(string key) => reader.FindWinner(key);

    /// <summary>It reads the clock only for a value that can expire.</summary>
    public KeyedWrite? FindValue(string key) =>
        FindWinner(key) is { IsDeletion: false } write && (!write.CanExpire || write.IsLiveAt(Now))
            ? write
            : null;

    public KeyedWrite[] List(string prefix, string? after, int limit) =>
        TakeLive(table => table.List(prefix, after), limit);

    public KeyedWrite[] List(KeyPattern pattern, string? after, int limit) =>
        TakeLive(table => table.List(pattern, after), limit);

    /// <summary>Returns the winning writes of all keys, including deletions.</summary>
    public KeyedWrite[] ListWinners()
    {
        lock (reader.Gate)
        {
            return [.. reader.Table.Winners];
        }
    }

    public bool HasInSnapshot(Func<KeyedWrite, bool> selects)
    {
        lock (reader.Gate)
        {
            return reader.State.Counting.Any(snapshot => snapshot.Writes.Any(selects));
        }
    }

    /// <summary>Tells watchers of the values that have expired.</summary>
    public void Expire()
    {
        lock (reader.Gate)
        {
            reader.Table.Expire(Now);
        }
    }

    /// <summary>Returns the current values, and then the keys that have changed since.</summary>
    public async IAsyncEnumerable<(string Key, KeyedWrite? Value)[]> WatchAsync(
        string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        var watcher = new LatestWatchers.Watcher(prefix);
        var changed = watcher.NextChange;
        try
        {
            yield return Register(watcher, prefix);
            while (await TryWaitAsync(changed, stop).ConfigureAwait(false))
            {
                if (Drain(watcher, out changed) is [_, ..] changes)
                {
                    yield return changes;
                }
            }
        }
        finally
        {
            lock (reader.Gate)
            {
                _watchers.Remove(watcher);
            }
        }
    }

    private KeyedWrite[] TakeLive(Func<LatestTable, IEnumerable<KeyedWrite>> list, int limit)
    {
        var now = Now;
        lock (reader.Gate)
        {
            return [.. list(reader.Table).Where(write => write.IsLiveAt(now)).Take(limit)];
        }
    }

    private (string, KeyedWrite?)[] Register(LatestWatchers.Watcher watcher, string prefix)
    {
        lock (reader.Gate)
        {
            Expire();
            _watchers.Add(watcher);
            return [.. List(prefix, null, int.MaxValue).Select(write => (write.Key, write))];
        }
    }

    private (string, KeyedWrite?)[] Drain(LatestWatchers.Watcher watcher, out Task changed)
    {
        lock (reader.Gate)
        {
            Expire();
            changed = watcher.NextChange;
            return [.. watcher.DrainKeys().Select(key => (key, FindValue(key)))];
        }
    }

    /// <summary>Returns false when the node stops.</summary>
    private async Task<bool> TryWaitAsync(Task changed, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, closed);
        await changed.WaitAsync(either.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await node.StoreWaits.RepeatAsync(() => follower.CatchUpAsync(stop).AsTask(), stop)
                .ConfigureAwait(false);
            return true;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.Stopped)
        {
            return false;
        }
    }
}
