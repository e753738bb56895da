namespace Gossip.NodeSimulation;

/// <summary>
/// Checks that an instance stays connected to the others with or without a route, and that it uses
/// the database only while it must.
/// </summary>
internal sealed class LinkWatch(SeatsFeature feature, Instance instance)
{
    private const FaultKinds Harmless = FaultKinds.Clock | FaultKinds.ScaleUp;

    /// <summary>The first connection, and the move to a direct route, take no longer.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(6);

    /// <summary>An application's system keeps Akka.Remote's wait after a closed connection.
    /// </summary>
    private static readonly TimeSpan RetryGate = TimeSpan.FromSeconds(5);

    /// <summary>A dial that has failed, the longest wait for the next, and that dial.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(20);

    private static readonly Situation Linked = new("links: two seats used the database");
    private static readonly Situation Moved = new("links: two seats moved to a direct route");

    /// <summary>When each peer was last connected, or need not have been.</summary>
    private readonly Dictionary<Instance, TimeSpan> _connectedAt = [];

    private readonly Dictionary<Instance, TimeSpan> _linkedSince = [];

    private World World => feature.World;

    private TimeSpan Gate => World.Story.HasAkkaHosting ? RetryGate : TimeSpan.Zero;

    public async Task RunAsync()
    {
        while (instance.IsServing)
        {
            var peers = instance.Node.Peers();
            var others = World.Machines.Select(machine => machine.Serving).OfType<Instance>();
            foreach (var other in others.Where(other => other != instance))
            {
                var peer = peers.FirstOrDefault(
                    row => row.IsConnected && row.Name == other.Machine.Name);
                CheckConnection(other, peer is not null);
                if (peer is not null)
                {
                    CheckRoute(other, peer.ViaDatabase);
                }
            }

            await instance.DelayAsync(1.Seconds());
        }
    }

    private void CheckConnection(Instance other, bool isConnected)
    {
        var isExcused = IsDisturbed(other, FaultKinds.Partition, World.Now)
            || IsDisturbed(other, ~(Harmless | FaultKinds.Partition), World.Now - RecoveryTime);
        if (isConnected || isExcused || !_connectedAt.TryGetValue(other, out var connectedAt))
        {
            _connectedAt[other] = World.Now;
        }
        else if (World.Now - connectedAt > GapMax + Gate)
        {
            feature.Fail("unconnected", $"{instance} has no connection with {other}.");
        }
    }

    private void CheckRoute(Instance other, bool isLinked)
    {
        World.Ledger.Count(Linked, isLinked);
        if (!isLinked)
        {
            World.Ledger.Count(Moved, _linkedSince.Remove(other));
            return;
        }

        _linkedSince.TryAdd(other, World.Now);
        var since = World.Now - Separations.ReturnTime;
        if (_linkedSince[other] < since && feature.HaveRoute(instance.Machine, other.Machine)
            && !World.Separations.WereRoutesImpaired(since)
            && !IsDisturbed(other, ~Harmless, since))
        {
            feature.Fail("link-stays", $"{instance} does not use its route to {other}.");
        }
    }

    private bool IsDisturbed(Instance other, FaultKinds kinds, TimeSpan since) =>
        World.Accidents.Include(kinds, instance.Machine, since)
        || World.Accidents.Include(kinds, other.Machine, since);
}
