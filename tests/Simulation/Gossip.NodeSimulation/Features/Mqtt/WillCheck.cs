namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Checks that exactly the connections that have broken get their wills published.
/// </summary>
internal sealed class WillCheck(MqttFeature mqtt)
{
    private const FaultKinds Absence = FaultKinds.Pause | FaultKinds.Suspend | FaultKinds.Stop
        | FaultKinds.Kill | FaultKinds.FullDisk;

    /// <summary>The default of the node timeout, less the age of the last heartbeat.</summary>
    private static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(25);

    private static readonly Situation Orphaned =
        new("mqtt: a will was published after the node of its client had crashed");

    private World World => mqtt.World;

    /// <summary>The application reads the topic, because all devices may be away.</summary>
    public void Watch(Instance instance) => instance.KeepRunning("the reader of wills", async () =>
    {
        await foreach (var delivery in
            instance.Node.SubscribeAsync<string>("mqtt", new(), instance.Stopping))
        {
            var visit = mqtt.Devices.SelectMany(device => device.Visits)
                .FirstOrDefault(visit => visit.Will?.Marker == delivery.Value);
            if (visit?.Will is { StoredAt: null } will)
            {
                instance.Note($"saw the will {will} of {visit}");
                will.StoredAt = World.Now;
                CheckPublished(visit);
                CheckAuthor(visit, delivery.Author);
            }
        }
    });

    public IEnumerable<Finding> FindUnmet(Device device) =>
        from visit in device.Visits
        where visit.Will is { SentAt: not null, StoredAt: null } will
            && !World.Copies.WasDestroyed(will.Marker) && !MayBeSuperseded(device, visit)
        select mqtt.Describe("will-missing", $"Nobody published the will {visit.Will} of {visit}.");

    /// <summary>
    /// A false will also closes the connection, so that it looks true a moment later. But no other
    /// instance may take a device for gone while it is connected to one that works.
    /// </summary>
    private void CheckAuthor(Visit visit, string author)
    {
        if (visit is { IsOpen: true, Instance: { } host } && IsHeardThroughDatabase(visit)
            && author != $"{host.Node.Did}")
        {
            mqtt.Fail("will-while-connected", $"The will {visit.Will} of {visit} is false.");
        }
    }

    /// <summary>
    /// A partition hides no seat, and an outage of the database is nobody's silence. An instance
    /// that alone has lost the database looks alive only while it keeps its connections.
    /// </summary>
    private bool IsHeardThroughDatabase(Visit visit) => World.CatchUps.Applies
        && !World.Accidents.Include(Absence, visit.Machine, visit.BeganAt)
        && !(World.Accidents.Include(FaultKinds.DatabaseCut, visit.Machine, visit.BeganAt)
            && World.Accidents.Include(~FaultKinds.DatabaseCut, since: visit.BeganAt));

    private void CheckPublished(Visit visit)
    {
        World.Ledger.Count(Orphaned, visit.Instance is { Process.HasExited: true } instance
            && !instance.Stopping.IsCancellationRequested);

        // Nodes that miss the heartbeats or the end of a connection take it for broken.
        if (MayLookBroken(visit, visit.BeganAt, visit.EndedAt ?? World.Now))
        {
            return;
        }

        if (visit.EndedBy == Departure.Clean)
        {
            mqtt.Fail("will-after-disconnect", $"{visit} had discarded its will {visit.Will}.");
        }

        // The notice that the node has closed the connection may still be under way.
        World.Loop.Schedule(Disturbances.Replication, () =>
        {
            if (visit.IsOpen && !MayLookBroken(visit, World.Now, World.Now))
            {
                mqtt.Fail("will-while-connected", $"The will {visit.Will} of {visit} is false.");
            }
        });
    }

    /// <summary>
    /// A node that was absent compares with the others before it publishes a will. Its absence
    /// therefore explains no will of a connection to another node. A partition explains none before
    /// the node timeout if the connection is older and still open.
    /// </summary>
    private bool MayLookBroken(Visit visit, TimeSpan from, TimeSpan until) =>
        !IsHeardThroughDatabase(visit)
        && World.WasDisturbed(from, until) && World.Accidents.All.Any(
            accident => !Absence.HasFlag(accident.Kind) || accident.Involves(visit.Machine))
        && !(visit.IsOpen && World.Accidents.All.All(accident =>
            accident.Kind == FaultKinds.Partition && World.Now - accident.From < SilenceMin
            && visit.AcceptedAt + Disturbances.Replication < accident.From));

    /// <summary>
    /// After an incomplete handover, the connection that is earlier by the nodes' clocks ends
    /// without its will.
    /// </summary>
    private bool MayBeSuperseded(Device device, Visit visit)
    {
        if (World.Accidents.Include(FaultKinds.Clock) && visit != device.Visits[0]
            && World.WasDisturbed(visit.BeganAt, visit.AcceptedAt))
        {
            return true;
        }

        var later = device.Visits[(device.Visits.IndexOf(visit) + 1)..];
        var resumedAt = later.Find(other => other.WasAccepted)?.AcceptedAt ?? World.Now;
        return later is [var next, ..] && World.WasDisturbed(next.BeganAt, resumedAt);
    }
}
