using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Reads the entries of each node between its sweeps. Each deletion must be allowed when it
/// happens, and each entry that is due must be deleted soon.
/// </summary>
internal sealed class DeletionWatch(RetentionFeature retention)
{
    /// <summary>After these faults, a fork can withdraw entries, which then look deleted.</summary>
    private const FaultKinds Withdrawal = FaultKinds.DiskLoss & ~FaultKinds.Replacement;

    /// <summary>The time in which a node certainly sweeps.</summary>
    private static readonly TimeSpan Margin = RetentionFeature.SweepInterval * 2;

    private static readonly Situation ForAge = new("retention: a node deleted old messages");
    private static readonly Situation ForQuota = new("retention: a node deleted for its quota");
    private static readonly Situation Spared =
        new("retention: a node kept an old message that no peer had");

    private readonly Dictionary<StoreId, List<Held>> _held = [];

    private World World => retention.World;

    private bool HadWrongClock => World.Accidents.Include(FaultKinds.Clock);

    /// <summary>The instances of a database take turns.</summary>
    private TimeSpan DeletionTime =>
        Margin + (RetentionFeature.SweepInterval * ((World.Database?.Seats.Count ?? 1) - 1));

    public async Task RunAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            var before = _held.GetValueOrDefault(instance.Store, []);
            var after = await ReadAsync(instance, before);
            _held[instance.Store] = after;
            List<Held> deleted = [.. before.Except(after)];
            if (instance.IsServing && !World.Accidents.Include(Withdrawal))
            {
                deleted.ForEach(entry => CheckDeleted(instance, entry));
                CheckRemaining(instance, after);
                await CheckQuotaAsync(instance, deleted, after);
            }

            await instance.DelayAsync(RetentionFeature.SweepInterval);
        }
    }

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

    private TimeSpan AgeOf(string marker) =>
        World.Now - retention.Publisher.Messages[marker].Attempts[0].At;

    private void CheckDeleted(Instance instance, Held entry)
    {
        foreach (var marker in entry.Markers)
        {
            if (AgeOf(marker) < retention.Keep && !World.Accidents.Include(FaultKinds.Clock))
            {
                retention.Fail("deleted-early", $"{instance} deleted {marker} at {AgeOf(marker)}.");
            }

            if (entry.IsOwn && !World.Copies.HavePeersHeld(instance, marker, 1))
            {
                retention.Fail("only-copy-deleted", $"No peer of {instance} has held {marker}.");
            }
        }
    }

    /// <summary>Without the last deletion for its quota, a topic must have been too large.
    /// </summary>
    private async Task CheckQuotaAsync(Instance instance, List<Held> deleted, List<Held> kept)
    {
        // An entry without messages follows the last one of a log when that has become too old.
        var isOld = deleted.ToLookup(e => e.Markers.All(one => AgeOf(one) >= retention.AgeMax));
        World.Ledger.Count(ForAge, isOld[true].Any());
        World.Ledger.Count(ForQuota, isOld[false].Any());
        if (!isOld[false].Any() || (retention.AgeMax is not null && HadWrongClock))
        {
            return;
        }

        var topics = await instance.Node.TopicsAsync(instance.Stopping);
        var stored = topics.Single(topic => topic.Name.Value == retention.Topic).Statistics.Bytes;

        // In a shared database, another instance may have deleted more since the entries were read.
        stored = Math.Max(stored, kept.Sum(held => held.Bytes));
        var needed = isOld[true].Sum(held => held.Bytes) + isOld[false].Max(held => held.Bytes);
        if (stored + needed < retention.Quota && !WasHindered(instance, Margin))
        {
            retention.Fail("deleted-within-quota", $"{instance} had room for {deleted[^1]}.");
        }
    }

    /// <summary>A node keeps its own entries until it knows that a peer has had them.</summary>
    private void CheckRemaining(Instance instance, List<Held> remaining)
    {
        var due = ListDue(remaining);
        World.Ledger.Count(Spared, due.Exists(entry => entry.IsOwn));
        var hasPeers = World.Accidents.All is [] && World.Story.Members.Count > 1;
        if (due.Find(entry => !entry.IsOwn || hasPeers) is { } kept
            && !HadWrongClock && !MayDistrustClock(instance)
            && !World.Seats.MayHaveLackedLimits(World.Now - DeletionTime, Margin))
        {
            retention.Fail("not-deleted", $"{instance} still has {kept}.");
        }
    }

    /// <summary>After a restart or a pause, a clock must run evenly for a minute.</summary>
    private bool MayDistrustClock(Instance instance) =>
        WasHindered(instance, 60.Seconds() + DeletionTime);

    private bool WasHindered(Instance instance, TimeSpan period) =>
        (instance.CreatedAt > TimeSpan.Zero && World.Now - instance.CreatedAt < period)
        || World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, World.Now - period);

    /// <summary>The last entry of each log stays, and does not fully count toward a quota.
    /// </summary>
    private List<Held> ListDue(List<Held> held)
    {
        var deletable = held.FindAll(entry => held.Exists(later => later.Dot.Log == entry.Dot.Log
            && later.Dot.Seq > entry.Dot.Seq && World.Now - later.SeenAt > DeletionTime));
        var pastGrace = FindOlder(RetentionFeature.Grace);
        return pastGrace.Sum(entry => entry.Bytes) > retention.Quota
            ? pastGrace
            : FindOlder(retention.AgeMax);

        // An entry that arrives late waits for its own age, and holds up the later ones of its log.
        List<Held> FindOlder(TimeSpan? age) => deletable.FindAll(entry => held
            .Where(other => other.Dot.Log == entry.Dot.Log && other.Dot.Seq <= entry.Dot.Seq)
            .All(other => World.Now - other.SeenAt > age + DeletionTime));
    }

    private sealed record Held(Dot Dot, string[] Markers, long Bytes, bool IsOwn, TimeSpan SeenAt)
    {
        public override string ToString() => string.Join(' ', Markers);
    }
}
