namespace Gossip.NodeSimulation.SignalR;

/// <summary>Checks that a client gets its messages in order and once, or is disconnected.</summary>
internal sealed class DeliveryChecks(Feature feature)
{
    /// <summary>The manual's half second, and the usual latency of the network.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMilliseconds(550);

    /// <summary>The allowance for drift that a slow link leaves, and the usual latency.</summary>
    private static readonly TimeSpan AgeBeyondDelayMax = TimeSpan.FromMilliseconds(150);

    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Keep = TimeSpan.FromMinutes(1);

    private static readonly Situation CaughtUp = new("signalr: a client got a message late");
    private static readonly Situation Closed = new("signalr: the backplane closed a connection");

    private World World => feature.World;

    public void CheckArrival(Connection connection, Broadcast message)
    {
        var text = $"{connection} got {message}";
        World.Ledger.Count(CaughtUp, World.Now - message.SentAt > DeliveryTime);

        // As with any backplane, a client gets a copy for each of its groups in a list.
        var joins = message.Groups.Distinct()
            .Select(group => connection.FindJoins(group, message.SentAt).FirstOrDefault()?.At)
            .Where(at => at is not null)
            .ToList();
        var copies = connection.Received.Count(earlier => earlier.Message == message);
        if (copies >= Math.Max(1, joins.Count))
        {
            feature.Fail("duplicate", $"{text} twice.");
        }
        else if (connection.Received.Exists(earlier => earlier.Message.Follows(message)))
        {
            feature.Fail("out-of-order", $"{text} after a later one.");
        }

        CheckDelay(connection, message);
        var joinedAt = message.Groups is [] ? connection.OpenedAt : joins.Min();
        if (message.Excludes(connection))
        {
            feature.Fail("wrong-recipient", $"{text}, which is for others.");
        }
        else if (joinedAt is null)
        {
            feature.Fail("not-in-group", $"{text}, but is not in its group.");
        }
        else if (joinedAt - message.SentAt is var age && age > AgeMax
            && age > SumDelays() + AgeBeyondDelayMax)
        {
            feature.Fail("too-old", $"{text}, sent {age} before it joined.");
        }
        else if (message is { Groups: [_, ..], IsAcknowledged: true } && message.SentAt < joinedAt
            && !World.Accidents.Disturb(~FaultKinds.Clock, message.SentAt, World.Now)
            && connection.Received.Exists(earlier => earlier.Message.Sender == message.Sender))
        {
            feature.Fail("before-join", $"{text}, sent before it joined and without a fault.");
        }
    }

    /// <summary>
    /// Only a fault that began a minute ago can have made a message expire. A machine that is
    /// replaced takes the messages that it has not sent with it. An instance that starts during a
    /// partition passes on only later messages, and the wait for the gap before them is limited.
    /// </summary>
    public void CheckClosingByHub(Connection connection)
    {
        World.Ledger.Count(Closed);
        var mayHaveGap = World.AllMachines.Exists(machine =>
            machine.Serving?.CreatedAt is { } start && start > connection.OpenedAt
            && World.Accidents.All.Any(accident => accident.Kind == FaultKinds.Partition
                && accident.From <= start && (accident.Until ?? World.Now) >= start)
            && World.Now - start < Keep);
        if (!World.Accidents.Disturb(~FaultKinds.Clock, connection.OpenedAt, World.Now - Keep)
            && !mayHaveGap
            && !World.Accidents.Include(FaultKinds.Replacement, since: connection.OpenedAt)
            && !World.Clocks.MayLookLikeFreeze)
        {
            feature.Fail("closed-early", $"{connection} was closed before anything could expire.");
        }

        // These faults leave no doubt about the age of a lost message.
        const FaultKinds plain = FaultKinds.Partition | FaultKinds.Pause | FaultKinds.Stop;
        var age = World.Now - connection.OpenedAt;
        if (age < Keep - DeliveryTime && !World.Accidents.Include(~plain))
        {
            feature.Fail("closed-young", $"{connection} was too young to have missed a message.");
        }
    }

    /// <summary>Call it a moment after the hub has closed the connection.</summary>
    public void CheckReport(Connection connection)
    {
        var instance = connection.Instance;
        if (instance.IsServing && World.Now - connection.ClosedAt < DeliveryTime
            && !World.Accidents.Include(FaultKinds.Clock)
            && instance.Node.Status().Problems.All(each => each.Code != "signalr-messages-lost"))
        {
            feature.Fail("loss-unreported", $"{connection} was closed without a problem.");
        }
    }

    /// <summary>Returns null if the connection has got the message, or has no claim to it.
    /// </summary>
    public Finding? FindLoss(Connection connection, Broadcast message)
    {
        var isAddressed = connection.WelcomedAt < message.SentAt && !message.Excludes(connection);
        if (!message.IsAcknowledged || !isAddressed
            || connection.Received.Exists(arrival => arrival.Message == message))
        {
            return null;
        }

        var text = $"{connection} stayed connected, but lacks {message}.";
        var (later, overtakenAt) = connection.Received.Find(each => each.Message.Follows(message));
        if (later is not null && ListenedUntil(overtakenAt))
        {
            return feature.Describe("gap.lost", $"{text} It has got {later}.");
        }

        // An instance that ends during a fault may not have passed its last messages on.
        var dueAt = message.SentAt + DeliveryTime;
        var isOwed = World.Accidents.Disturb(
            ~(FaultKinds.Clock | FaultKinds.Stop), message.SentAt, dueAt)
            ? message.Sender.IsServing && ListenedUntil(World.Now)
            : ListenedUntil(dueAt);
        return isOwed ? feature.Describe("lost", text) : null;

        bool ListenedUntil(TimeSpan time) =>
            (connection.ClosedAt is null || connection.ClosedAt > time)
            && (message.Groups is [] || message.Groups.Any(
                group => connection.StayedIn(group, message.SentAt, time)));
    }

    /// <summary>An instance serves its own clients whatever happens to the others.</summary>
    private void CheckDelay(Connection connection, Broadcast message)
    {
        var causes = message.Sender == connection.Instance
            ? FaultKinds.Hindrance
            : ~FaultKinds.Clock;
        var dueAt = message.SentAt + DeliveryTime;
        if (World.Now > dueAt && !World.Accidents.Disturb(causes, message.SentAt, dueAt))
        {
            feature.Fail("late", $"{connection} got {message} after {World.Now - message.SentAt}.");
        }
    }

    /// <summary>
    /// Without trusted clocks, the lasting delay of a link looks like a difference of the clocks.
    /// </summary>
    private TimeSpan SumDelays() => World.Story.Steps
        .Where(step => step.Command.Name == "delay" && step.At <= World.Now)
        .Sum(step => step.Command.Duration("by").TotalSeconds).Seconds();
}
