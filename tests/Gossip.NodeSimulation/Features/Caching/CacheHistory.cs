namespace Gossip.NodeSimulation.Caching;

/// <summary>All changes of the cache, by which each hit and each miss is judged.</summary>
internal sealed class CacheHistory(CacheFeature feature)
{
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(3);

    private static readonly Situation OldValue =
        new("cache: an instance returned an old value during a fault");

    private static readonly Situation SharedValue =
        new("cache: an instance returned the value of another");

    private readonly List<CacheChange> _changes = [];

    /// <summary>What each instance has last written or returned.</summary>
    private readonly Dictionary<(Instance, string Key), CacheChange> _copies = [];

    /// <summary>The writes that were on their way when an instance read a removed copy.</summary>
    private readonly HashSet<CacheChange> _overtaken = [];

    private World World => feature.World;

    public CacheChange Begin(Instance author, Command step)
    {
        var change = new CacheChange(_changes.Count, step, author, World.Now);
        _changes.Add(change);
        if (change.IsWrite)
        {
            _copies[(author, step.Text("key"))] = change;
        }

        return change;
    }

    /// <summary>Returns a finding if the value is outdated, which it may be for a while.</summary>
    public Finding? CheckHit(Instance reader, string key, int value)
    {
        var write = _changes[value];
        _copies[(reader, key)] = write;
        var newer = _changes.FindAll(change => change.Covers(key) && Outdates(change, write));
        var text = $"{reader} returns the value of {write} after";
        World.Ledger.Count(SharedValue, write.Author != reader);
        World.Ledger.Count(OldValue, newer.Count > 0 && World.Accidents.IsAnyActive);
        if (newer.Find(change => MustHaveArrived(change, reader)) is { } ignored)
        {
            feature.Fail("change-ignored", $"{text} {ignored}.");
        }

        return newer is [.., var last] ? feature.Describe("stays-stale", $"{text} {last}.") : null;
    }

    public void CheckMiss(Instance reader, string key)
    {
        var changes = _changes.FindAll(change => change.Covers(key));
        if (_copies.Remove((reader, key), out var copy)
            && changes.Exists(change => change.IsRemovalOfTag && !change.Precedes(copy)))
        {
            _overtaken.UnionWith(changes.Where(change => change.IsWrite && MayBeInTransit(change)));
        }

        if (feature.IsShared)
        {
            CheckSharedMiss(reader, changes);
        }
        else
        {
            CheckLocalMiss(reader, changes);
        }
    }

    /// <summary>A removal covers only earlier writes, however late it arrives.</summary>
    private void CheckSharedMiss(Instance reader, List<CacheChange> changes)
    {
        if (changes.FindLast(change => change.IsWrite && change.Ended < World.Now) is { } write
            && changes.TrueForAll(change => change.IsWrite || change.Precedes(write))
            && !World.Accidents.Include(FaultKinds.Clock))
        {
            // FusionCache itself deletes the shared entry when it reads a removed local copy.
            var check = _overtaken.Contains(write) ? "deleted-by-old-copy" : "newer-value-deleted";
            feature.Fail(check, $"{reader} lacks the value of {write}.");
        }
    }

    /// <summary>
    /// An instance keeps its entries while the others compute theirs, or shut down. After the
    /// removal of a tag, FusionCache expires a key everywhere whenever it reads an old copy.
    /// </summary>
    private void CheckLocalMiss(Instance reader, List<CacheChange> changes)
    {
        if (changes.FindLast(change => change.IsWrite && change.Author == reader) is { } write
            && write.Ended < World.Now
            && changes.TrueForAll(change => change == write || change.IsComputed
                || (!change.IsRemovalOfTag && change.Ended + DeliveryTime < write.Began))
            && !World.Accidents.Include(~FaultKinds.Stop)
            && !World.Accidents.Include(FaultKinds.Stop, reader.Machine))
        {
            feature.Fail("evicted-without-cause", $"{reader} lacks the value of {write}.");
        }
    }

    /// <summary>With a distributed cache, only the removal of a key works with wrong clocks.
    /// </summary>
    private bool Outdates(CacheChange change, CacheChange write) =>
        !change.IsComputed && write.Precedes(change) && change.Ended < World.Now
        && (!feature.IsShared || change.IsRemovalOfKey
            || !World.Accidents.Include(FaultKinds.Clock, since: write.Began));

    private bool MayBeInTransit(CacheChange change) => World.Now - change.Began < DeliveryTime
        || World.Accidents.Disturb(FaultKinds.Any, change.Began, change.Began + DeliveryTime);

    private bool MustHaveArrived(CacheChange change, Instance reader)
    {
        var dueAt = change.Began + DeliveryTime;
        return change.Author == reader || (dueAt < World.Now
            && !World.Accidents.Disturb(~FaultKinds.Clock, change.Began, dueAt));
    }
}
