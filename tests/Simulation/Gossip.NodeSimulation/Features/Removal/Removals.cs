using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Purges and leaves a topic. Neither may delete the only copy of a message, and purged messages
/// must not come back.
/// </summary>
internal sealed class Removals(RemovalFeature feature)
{
    /// <summary>The time in which peers hear of a removal if nothing fails.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(3);

    private static readonly Situation Purged = new("removal: a node purged messages");
    private static readonly Situation Left = new("removal: a node left a topic with messages");
    private static readonly Situation Refused = new("removal: a removal needed force");

    private readonly List<Attempt> _attempts = [];
    private readonly Dictionary<StoreId, HashSet<string>> _purged = [];

    private World World => feature.World;

    public bool MayHaveLeft(StoreId store) =>
        _attempts.Exists(attempt => attempt is { IsPurge: false } && attempt.Store == store);

    /// <summary>Whether some node may have deleted its copy.</summary>
    public bool MayHaveDeleted(string marker) =>
        _attempts.Exists(attempt => attempt.Held.Contains(marker));

    /// <summary>An image keeps a purge, and a node that has left forgets it.</summary>
    public bool MayHavePurged(Disk disk, string marker) => _attempts
        .Where(attempt => attempt.Store.Disk == disk || World.Accidents.Include(FaultKinds.Clone))
        .Reverse()
        .TakeWhile(attempt => !attempt.HasLeft || World.Accidents.Include(FaultKinds.DiskLoss))
        .Any(attempt => attempt.IsPurge && attempt.Held.Contains(marker));

    public async Task PurgeAsync(Instance instance)
    {
        var delivered = await RemovalFeature.ReadAsync(instance);
        var attempt = new Attempt(instance.Tables, isPurge: true);
        await RemoveAsync(instance, attempt, () => instance.Node.PurgeTopicAsync(feature.Name));
        World.Ledger.Count(Purged, delivered.Count > 0);
        if (_attempts.FindLast(other => other.Store == attempt.Store) == attempt
            && !instance.HasLostSeat)
        {
            _purged.TryAdd(instance.Tables, []);
            _purged[instance.Tables].UnionWith(delivered);
            CheckPurged(instance, await RemovalFeature.ReadAsync(instance));
        }
    }

    public async Task LeaveAsync(Instance instance)
    {
        _purged.Remove(instance.Tables);
        var attempt = new Attempt(instance.Tables, isPurge: false);
        await RemoveAsync(instance, attempt, () => instance.Node.LeaveTopicAsync(feature.Name));
        World.Ledger.Count(Left, attempt.Held.Count > 0);
        attempt.HasLeft = true;
    }

    /// <summary>A fork makes a node fetch deleted entries again, and brings their copies.</summary>
    public void CheckPurged(Instance instance, HashSet<string> delivered)
    {
        if (!World.Accidents.Include(FaultKinds.DiskLoss & ~FaultKinds.Replacement)
            && _purged.GetValueOrDefault(instance.Tables)?.FirstOrDefault(delivered.Contains)
                is { } marker)
        {
            feature.Fail("purged-delivered", $"{instance} delivers {marker} after its purge.");
        }
    }

    private async Task RemoveAsync(
        Instance instance, Attempt attempt, Func<Task<TopicRemoval>> remove)
    {
        var (began, before) = (World.Now, World.Copies.FindAll());
        attempt.Held.UnionWith(World.Copies.FindMarkers(attempt.Store.Disk));
        _attempts.Add(attempt);
        instance.Process.Exited += RecordHeld;
        var error = await Calls.TryAsync(remove);
        instance.Process.Exited -= RecordHeld;
        instance.Note($"{(attempt.IsPurge ? "purged" : "left")} the topic: {error.Result()}");
        if (error?.Code == GossipErrorCodes.ForceRequired)
        {
            World.Ledger.Count(Refused);
            _attempts.Remove(attempt);
            throw error;
        }

        RecordHeld();
        if (error is not null)
        {
            throw error;
        }

        before.ExceptWith(World.Copies.FindAll());
        var destroyed = feature.Published.Where(before.Contains).Where(attempt.Held.Contains);
        var mayBeMisled = MayBeMisled(attempt, began);
        if (destroyed.FirstOrDefault(
            marker => !mayBeMisled || !World.Copies.HavePeersHeld(instance, marker, 1)) is { } last)
        {
            feature.Fail("only-copy-deleted", $"{instance} has deleted the last copy of {last}.");
        }

        void RecordHeld()
        {
            attempt.EndedAt = World.Now;
            var cache = attempt.Store.Disk.Cache;
            attempt.Held.UnionWith(feature.Published.Where(cache.HasFlushed));
        }
    }

    /// <summary>Whether a peer may have lost its copy without the node having heard of it.
    /// </summary>
    private bool MayBeMisled(Attempt attempt, TimeSpan began)
    {
        var isDisturbed = World.Accidents.Disturb(~FaultKinds.Clock, began, World.Now);
        var since = isDisturbed ? TimeSpan.Zero : began - NoticeTime;
        return World.Accidents.Disturb(FaultKinds.DiskLoss, began, World.Now)
            || _attempts.Exists(other => other.Store != attempt.Store && !(other.EndedAt < since));
    }

    /// <summary>A call that was not refused. It may have deleted messages even if it failed.
    /// </summary>
    private sealed class Attempt(StoreId store, bool isPurge)
    {
        public StoreId Store => store;

        public bool IsPurge => isPurge;

        /// <summary>The messages that the node had received when the call ended.</summary>
        public HashSet<string> Held { get; } = [];

        public TimeSpan? EndedAt { get; set; }

        public bool HasLeft { get; set; }
    }
}
