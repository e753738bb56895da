namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Checks that the nodes keep the session and the connections of a device.</summary>
internal sealed class SessionCheck(MqttFeature mqtt, Device device)
{
    private static readonly Situation Moved =
        new("mqtt: a session moved to another node during a partition");

    private static readonly Situation WrongClock =
        new("mqtt: a session was resumed at a node whose clock was wrong by more than its expiry");

    private Machine? _subscribedAt;

    /// <summary>The time from which the device is owed all messages; null if it is owed none.
    /// </summary>
    public TimeSpan? SubscribedSince { get; private set; }

    public bool WasDestroyed => World.Copies.WasDestroyed(device.Marker);

    private World World => mqtt.World;

    public void RecordSubscription(Visit visit)
    {
        if (SubscribedSince is null)
        {
            (SubscribedSince, _subscribedAt) = (World.Now, visit.Machine);
        }
    }

    public void CheckAnswer(Visit visit, bool isSessionPresent)
    {
        if (isSessionPresent)
        {
            CountSituations(visit);
            device.Inbox.WatchResumption(visit);
        }
        else if (SubscribedSince is { } since)
        {
            JudgeMissingSession(visit, since);
        }
    }

    public void CheckEnd(Visit visit)
    {
        // Of two CONNECTs that are under way together, either can win.
        var hasRival = device.Visits.Exists(other => other != visit
            && (other.BeganAt - visit.BeganAt).Duration() < Disturbances.Replication);

        // A clock that jumps ahead looks like a suspension, in which a CONNECT may have waited.
        var mayHaveJumped =
            World.Accidents.Include(FaultKinds.Clock, visit.Machine, visit.BeganAt - 5.Seconds());
        if (visit is { EndedBy: Departure.Dismissed, Instance: not null } && !hasRival
            && !mayHaveJumped && !World.WasDisturbed(visit.BeganAt, World.Now))
        {
            mqtt.Fail("disconnected", $"{visit} was refused or disconnected without a cause.");
        }
    }

    private void CountSituations(Visit visit)
    {
        var machine = visit.Machine;
        var hasMoved = device.Visits is [.., var previous, _] && previous.Machine != machine;
        World.Ledger.Count(
            Moved, hasMoved && World.Accidents.Include(FaultKinds.Partition, machine, World.Now));
        World.Ledger.Count(
            WrongClock, machine.Hardware.ClockError.Duration() > Visit.SessionExpiry);
    }

    /// <summary>A session that is only out of reach is still owed its messages.</summary>
    private void JudgeMissingSession(Visit visit, TimeSpan since)
    {
        var all = mqtt.Devices.SelectMany(other => other.Visits);
        if (WasDestroyed || mqtt.Clocks.MayBelieveLaterTime(visit)
            || mqtt.Clocks.MayHaveDatedEarly(device.Visits, all))
        {
            SubscribedSince = null;
        }
        else if (MustKnowSession(visit, since))
        {
            mqtt.Fail("session-gone", $"{visit} lacks the session that it has had since {since}.");
            SubscribedSince = null;
        }
        else if (mqtt.Settings.Find("acks") != "always"
            && World.Accidents.Include(FaultKinds.Kill | FaultKinds.DiskLoss, _subscribedAt, since))
        {
            // A subscription that only a crashed node holds is lost.
            SubscribedSince = null;
        }
    }

    private bool MustKnowSession(Visit visit, TimeSpan since)
    {
        if (visit.BeganAt >= mqtt.RecoveredAt || World.CatchUps.Applies)
        {
            return true;
        }

        var earlier = device.Visits.FindAll(other => other.WasAccepted && other.EndedAt >= since);
        var hasSpread = earlier.Append(visit).Any(
            other => !World.WasDisturbed(other.BeganAt, other.AcceptedAt));
        if (!World.Accidents.Include(FaultKinds.DiskLoss))
        {
            return hasSpread || earlier.Exists(other => other.Machine == visit.Machine);
        }

        // A node that is empty or restored first catches up, if nothing keeps it from its peers.
        return hasSpread
            && World.Accidents.All is [{ Kind: FaultKinds.Replacement or FaultKinds.Backup }];
    }
}
