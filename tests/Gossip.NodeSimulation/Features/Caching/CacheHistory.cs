namespace Gossip.NodeSimulation.Caching;

/// <summary>All changes of the cache, by which each hit and each miss is judged.</summary>
internal sealed class CacheHistory(CacheFeature feature)
{
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(3);

    private static readonly Situation OldValue =
        new("cache: an instance returned an old value during a fault");

    private static readonly Situation SharedValue =
        new("cache: an instance returned the value of another");

    private static readonly Situation WarmValue =
        new("cache: a restarted instance returned a value of its warm-up");

    private readonly List<CacheChange> _changes = [];

    private World World => feature.World;

    public CacheChange Begin(Instance author, Command step)
    {
        var change = new CacheChange(_changes.Count, step, author, World.Now);
        _changes.Add(change);
        return change;
    }

    /// <summary>Returns a finding if the value is outdated, which it may be for a while.</summary>
    public Finding? CheckHit(Instance reader, string key, int value)
    {
        var write = _changes[value];
        var newer = _changes.FindAll(change => change.Covers(key) && Outdates(change, write));
        var text = $"{reader} returns the value of {write} after";
        World.Ledger.Count(SharedValue, write.Author != reader);
        World.Ledger.Count(WarmValue, write.IsWarmUp && write.Author == reader
            && World.Accidents.Include(FaultKinds.Stop, reader.Machine));
        World.Ledger.Count(OldValue, newer.Count > 0 && World.Accidents.IsAnyActive);
        if (newer.Find(change => MustHaveArrived(change, reader)) is { } ignored)
        {
            feature.Fail("change-ignored", $"{text} {ignored}.");
        }

        return newer.FindLast(change => !MayHaveLeftNoTrace(change)) is { } last
            ? feature.Describe("stays-stale", $"{text} {last}.")
            : null;
    }

    public void CheckMiss(Instance reader, string key)
    {
        var changes = _changes.FindAll(change => change.Covers(key));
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
            feature.Fail("newer-value-deleted", $"{reader} lacks the value of {write}.");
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
            && (!World.Accidents.Include(FaultKinds.Stop, reader.Machine) || HasWitnesses(reader)))
        {
            feature.Fail("evicted-without-cause", $"{reader} lacks the value of {write}.");
        }
    }

    /// <summary>Whether the others were running when an instance restarted, and ever since.
    /// </summary>
    private bool HasWitnesses(Instance reader) => World.Accidents.AreOnly(
        FaultKinds.Stop, reader.Machine, since: reader.CreatedAt - Accidents.Aftermath);

    /// <summary>With a distributed cache, only the removal of a key works with wrong clocks.
    /// </summary>
    private bool Outdates(CacheChange change, CacheChange write) =>
        !change.IsComputed && write.Precedes(change) && change.Ended < World.Now
        && (!feature.IsShared || change.IsRemovalOfKey
            || !World.Accidents.Include(FaultKinds.Clock, since: write.Began));

    /// <summary>Only its node's disk shows that an instance has run that nobody has heard.
    /// </summary>
    private bool MayHaveLeftNoTrace(CacheChange change) =>
        World.Accidents.MayHaveHidden(change.Author, change.Began)
        && World.Accidents.Include(FaultKinds.DiskLoss, change.Author.Machine, change.Began);

    private bool MustHaveArrived(CacheChange change, Instance reader)
    {
        var dueAt = change.Began + DeliveryTime;
        return change.Author == reader || (dueAt < World.Now
            && !World.Accidents.Disturb(~FaultKinds.Clock, change.Began, dueAt));
    }
}
