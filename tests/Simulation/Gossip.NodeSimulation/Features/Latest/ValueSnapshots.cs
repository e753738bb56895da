using Gossip.Actors.Api.Packages;

namespace Gossip.NodeSimulation;

/// <summary>Forces snapshots, and knows which writes the manual allows them to drop.</summary>
internal sealed class ValueSnapshots(LatestFeature latest)
{
    private static readonly Situation Alone = new("latest: a node without peers wrote a snapshot");

    /// <summary>The clock of the node at the start and the end of each attempt.</summary>
    private readonly List<ClockBelief> _attempts = [];

    private bool _hasAskedAllNodes;
    private bool _hasAcceptedGap;

    public async Task WriteAsync(Instance instance, bool acceptGap = false)
    {
        var values = LatestFeature.GetValues(instance);
        _attempts.Add(ClockBelief.Read(instance));
        _hasAcceptedGap |= acceptGap;
        await values.SnapshotAsync(acceptGap, instance.Stopping);
        _attempts.Add(ClockBelief.Read(instance));
        instance.Note("wrote a snapshot");
        latest.World.Ledger.Count(Alone, instance.Node.ConnectedPeersOf(values.Topic).Count == 0);
    }

    /// <summary>Accepts the loss only if no member can write a snapshot that has the entries.
    /// </summary>
    public async Task CloseGapAsync(Instance instance)
    {
        if (_hasAskedAllNodes)
        {
            await WriteAsync(instance, acceptGap: true);
            return;
        }

        foreach (var member in latest.Machines.Select(m => m.Serving).OfType<Instance>())
        {
            member.Start(() => Calls.TryAsync(() => WriteAsync(member)));
        }

        await instance.DelayAsync(5.Seconds());
        _hasAskedAllNodes = true;
    }

    /// <summary>Whether a snapshot explains that a key is in a state over which a write wins.
    /// </summary>
    public bool MayHaveDropped(ValueWrite write, ValueState state)
    {
        var accidents = latest.World.Accidents;
        var rivals = latest.Writer.Writes.FindAll(other => other.Key == write.Key);
        var mayBeInGap = _hasAcceptedGap
            && accidents.Include(FaultKinds.DiskLoss, write.Instance.Machine);
        var mayBeWithdrawn = _attempts.Count > 0
            && rivals.Exists(other => accidents.Include(FaultKinds.Fork, other.Instance.Machine));

        // Even after its deletion is forgotten, a deleted value never returns.
        var hasReturned = state.Value is not null && state.Winner == write.Seen;
        var mayBeVoid = rivals.Exists(
            other => !(write.Version > other.Version) && MayBeForgotten(other));
        return mayBeInGap || mayBeWithdrawn || (!hasReturned && mayBeVoid);
    }

    private bool MayBeForgotten(ValueWrite write) =>
        (write.IsDeletion || write.TimeToLive is not null) && _attempts.Exists(clock =>
            !clock.Status.IsInDoubt && clock.Time - write.EarliestTime
                > latest.KeepDeletions + (write.TimeToLive ?? TimeSpan.Zero));
}
