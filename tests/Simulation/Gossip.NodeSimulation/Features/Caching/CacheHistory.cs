namespace Gossip.NodeSimulation.Caching;

/// <summary>All changes of the cache, by which each hit and each miss is judged.</summary>
internal sealed class CacheHistory(CacheFeature feature)
{
    /// <summary>The manual's minute, and the time in which an instance notices its end.</summary>
    public static readonly TimeSpan StalenessMax = TimeSpan.FromSeconds(65);

    /// <summary>No instance drops its entries after a silence that is this short.</summary>
    private static readonly TimeSpan HarmlessSilence = TimeSpan.FromSeconds(55);

    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(3);

    private static readonly Situation OldValue =
        new("cache: an instance returned an old value during a fault");

    private static readonly Situation SharedValue =
        new("cache: an instance returned the value of another");

    private static readonly Situation WarmValue =
        new("cache: a restarted instance returned a value of its warm-up");

    private readonly List<CacheChange> _changes = [];

    /// <summary>The values that an instance has read while its own change of the key was running.
    /// </summary>
    private readonly HashSet<(CacheChange Change, CacheChange Write)> _overlaps = [];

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
        RecordOverlaps(reader, key, write);
        var newer = _changes.FindAll(change => change.Covers(key) && Outdates(change, write)
            && !(change.Author == reader && _overlaps.Contains((change, write))));
        var text = $"{reader} returns the value of {write} after";
        World.Ledger.Count(SharedValue, write.Author != reader);
        World.Ledger.Count(WarmValue, write.IsWarmUp && write.Author == reader
            && World.Accidents.Include(FaultKinds.Stop, reader.Machine));
        World.Ledger.Count(OldValue, newer.Count > 0 && World.Accidents.IsAnyActive);
        if (newer.Find(change => MustHaveArrived(change, reader)) is { } ignored)
        {
            feature.Fail("change-ignored", $"{text} {ignored}.");
        }

        if (newer.Find(change => MustHaveDropped(change, reader)) is { } missed)
        {
            feature.Fail("stale-too-long", $"{text} {missed}, which is over a minute old.");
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

    /// <summary>
    /// FusionCache changes its memory before the distributed cache. A read in between copies the
    /// old value back, and no backplane tells an instance of its own changes.
    /// </summary>
    private void RecordOverlaps(Instance reader, string key, CacheChange write) =>
        _overlaps.UnionWith(
            from change in _changes
            where feature.IsShared && change.Author == reader && change.Covers(key)
            where !change.IsRemovalOfTag && !(change.Ended < World.Now)
            select (change, write));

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
                || (!change.IsRemovalOfTag && change.Ended + DeliveryTime < write.Began
                    && !World.Accidents.Disturb(~FaultKinds.Stop, change.Began, write.Began)))
            && !MayHaveDropped(reader))
        {
            feature.Fail("evicted-without-cause", $"{reader} lacks the value of {write}.");
        }
    }

    private bool MayHaveDropped(Instance reader)
    {
        var accidents = World.Accidents;
        var wereAllBrief = accidents.All.All(accident =>
            accident.Kind is FaultKinds.Partition or FaultKinds.Pause
            && accident.From > DeliveryTime && World.Now - accident.From < HarmlessSilence);
        return !wereAllBrief && (accidents.Include(~FaultKinds.Stop)
            || (accidents.Include(FaultKinds.Stop, reader.Machine) && !HasWitnesses(reader)));
    }

    /// <summary>
    /// An instance drops its entries a minute after it has last heard another, and every minute
    /// while it reaches none. The end of a fault can bring old heartbeats, which restart that wait.
    /// </summary>
    private bool MustHaveDropped(CacheChange change, Instance reader)
    {
        var (accidents, since) = (World.Accidents, World.Now - StalenessMax);
        if (change.Began > since || accidents.All.Any(accident => accident.Until > since)
            || accidents.Include(FaultKinds.Delay, since: since))
        {
            return false;
        }

        var metAt = new[] { reader.CreatedAt, change.Author.CreatedAt }.Max() + DeliveryTime;
        var haveMet = metAt < change.Began
            && !accidents.Disturb(~FaultKinds.Clock, metAt - DeliveryTime, metAt);
        var heardAt = change.Began - HarmlessSilence;
        var isAlone = accidents.All is [{ Kind: FaultKinds.Partition } cut]
            && cut.Machines[0] == reader.Machine && !World.Machines.Except(cut.Machines).Any();
        return haveMet && (isAlone || !accidents.Disturb(~FaultKinds.Clock, heardAt, heardAt));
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
