namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Knows when clocks were wrong by more than the expiry of a session.</summary>
internal sealed class ClockErrors(World world)
{
    private IEnumerable<Step> Faults =>
        world.Story.Steps.Where(step => step.Command.Name == "clock" && step.At <= world.Now);

    /// <summary>
    /// Whether a node cannot know that the time is wrong: several clocks agree on it, or a node has
    /// started with it and may lack peers that contradict it.
    /// </summary>
    public bool MayBelieveLaterTime(Visit visit)
    {
        var ahead = FindAhead(visit.BeganAt);
        var startedAt = visit.Machine.Instance?.CreatedAt;
        var hasSeenNoJump = ahead.Contains(visit.Machine.Name) && Faults.Any(
            fault => fault.Command.List("at").Contains(visit.Machine.Name)
                && fault.At <= startedAt && startedAt <= EndOf(fault));
        return ahead.Count > 1 || (hasSeenNoJump && world.WasDisturbed(visit.BeganAt, world.Now));
    }

    /// <summary>
    /// Whether a node may have ended a connection at an early time that it could not know to be
    /// wrong: several clocks agreed on it, or the node started with it and had nothing to compare.
    /// </summary>
    /// <param name="visits">The connections of the session.</param>
    /// <param name="all">The connections of all devices.</param>
    public bool MayHaveDatedEarly(IEnumerable<Visit> visits, IEnumerable<Visit> all)
    {
        var behind = Faults.Where(fault => fault.Command.Duration("by") < -Visit.SessionExpiry);
        return behind.Any(fault => CountClocksDuring(fault) > 1
            || visits.Any(visit => HasStartedIn(fault, visit) && !MustKnowTime(fault, visit)));

        int CountClocksDuring(Step fault) => behind
            .Where(other => other.At <= EndOf(fault) && fault.At <= EndOf(other))
            .SelectMany(other => other.Command.List("at")).Distinct().Count();

        bool MustKnowTime(Step fault, Visit visit) => world.Story.Members.Count > 1
            && !world.Accidents.Include(FaultKinds.DiskLoss)
            && all.Any(other => other.Machine == visit.Machine && other.AcceptedAt < fault.At);
    }

    private static bool HasStartedIn(Step fault, Visit visit) =>
        fault.Command.List("at").Contains(visit.Machine.Name)
        && new[] { visit.Instance, visit.Machine.Instance }.Any(
            instance => fault.At <= instance?.CreatedAt && instance.CreatedAt <= EndOf(fault));

    private static TimeSpan EndOf(Step fault) => fault.At + fault.Command.Duration("for");

    private HashSet<string> FindAhead(TimeSpan since) =>
    [
        .. from fault in Faults
           where fault.Command.Duration("by") > Visit.SessionExpiry && EndOf(fault) >= since
           from name in fault.Command.List("at")
           select name,
    ];
}
