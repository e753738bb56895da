using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Reads the entries of each node between its sweeps. Each deletion must be allowed when it
/// happens, and each entry that is due must be deleted in the end.
/// </summary>
internal sealed class DeletionWatch(RetentionFeature retention)
{
    /// <summary>After these faults, a fork can withdraw entries, which then look deleted.</summary>
    private const FaultKinds Withdrawal = FaultKinds.DiskLoss & ~FaultKinds.Replacement;

    private static readonly Situation ForAge = new("retention: a node deleted old messages");
    private static readonly Situation ForQuota = new("retention: a node deleted for its quota");
    private static readonly Situation Spared =
        new("retention: a node kept an old message that no peer had");

    private readonly Dictionary<StoreId, List<Held>> _held = [];

    private World World => retention.World;

    public async Task RunAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            var before = _held.GetValueOrDefault(instance.Store, []);
            var after = await ReadAsync(instance, before);
            if (instance.IsServing && !World.Accidents.Include(Withdrawal))
            {
                Check(instance, [.. before.Except(after)], after);
            }

            _held[instance.Store] = after;
            await instance.DelayAsync(RetentionFeature.SweepInterval);
        }
    }

    /// <summary>A clock that jumps back makes entries younger.</summary>
    public IEnumerable<Finding> FindUnmet() =>
        from instance in retention.Machines.Select(machine => machine.Serving).OfType<Instance>()
        where !World.Accidents.Include(FaultKinds.Clock)
        let held = _held.GetValueOrDefault(instance.Store, [])
        from entry in ListDue(held, RetentionFeature.SweepInterval * 3)
        where !entry.IsOwn || (World.Accidents.All is [] && World.Story.Members.Count > 1)
        select retention.Describe("never-deleted", $"{instance} still has {entry}.");

    private async Task<List<Held>> ReadAsync(Instance instance, List<Held> known)
    {
        var page = await instance.Node.ReadAsync(new(retention.Topic), 0, 1000, instance.Stopping);
        return
        [
            .. from entry in page.Select(delivered => delivered.Entry)
               let markers = entry.Payloads.Select(one => Encoding.UTF8.GetString(one.Data.Span))
               let isOwn = entry.Dot.Log.Author == instance.Node.Did
               select known.Find(held => held.Dot == entry.Dot)
                   ?? new(entry.Dot, [.. markers], entry.Size, isOwn, World.Now),
        ];
    }

    private void Check(Instance instance, List<Held> deleted, List<Held> remaining)
    {
        World.Ledger.Count(retention.Quota is null ? ForAge : ForQuota, deleted.Count > 0);
        World.Ledger.Count(Spared, ListDue(remaining, RetentionFeature.SweepInterval * 2).Any(
            entry => entry.IsOwn && World.Accidents.Include(
                FaultKinds.Partition, instance.Machine, World.Now)));
        foreach (var entry in deleted)
        {
            CheckEntry(instance, entry);
        }

        // Entries that wait for others count toward the quota too, but cannot be read.
        if (deleted.Count > 0 && instance.Node.Status().Problems.IsEmpty
            && remaining.Sum(held => held.Bytes) + deleted.Max(held => held.Bytes) < retention.Quota
            && !World.Accidents.Disturb(~FaultKinds.Clock, World.Now, World.Now))
        {
            retention.Fail("deleted-within-quota", $"{instance} had room for {deleted[^1]}.");
        }
    }

    private void CheckEntry(Instance instance, Held entry)
    {
        foreach (var marker in entry.Markers)
        {
            var age = World.Now - retention.Publisher.Messages[marker].Attempts[0].At;
            if (age < retention.Keep && !World.Accidents.Include(FaultKinds.Clock))
            {
                retention.Fail("deleted-early", $"{instance} deleted {marker} at the age {age}.");
            }

            if (entry.IsOwn && !World.Copies.HavePeersHeld(instance, marker, 1))
            {
                retention.Fail("only-copy-deleted", $"No peer of {instance} has held {marker}.");
            }
        }
    }

    /// <summary>The last entry of each log stays, and does not fully count toward a quota.
    /// </summary>
    private IEnumerable<Held> ListDue(List<Held> held, TimeSpan margin)
    {
        var deletable = held.FindAll(entry => held.Exists(
            later => later.Dot.Log == entry.Dot.Log && later.Dot.Seq > entry.Dot.Seq));
        var old = deletable.FindAll(entry => World.Now - entry.SeenAt > retention.Keep + margin);
        return old.Sum(entry => entry.Bytes) <= retention.Quota ? [] : old;
    }

    private sealed record Held(Dot Dot, string[] Markers, long Bytes, bool IsOwn, TimeSpan SeenAt)
    {
        public override string ToString() => string.Join(' ', Markers);
    }
}
