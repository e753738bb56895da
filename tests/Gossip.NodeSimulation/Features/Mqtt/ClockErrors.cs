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

    private static TimeSpan EndOf(Step fault) => fault.At + fault.Command.Duration("for");

    private HashSet<string> FindAhead(TimeSpan since) =>
    [
        .. from fault in Faults
           where fault.Command.Duration("by") > Visit.SessionExpiry && EndOf(fault) >= since
           from name in fault.Command.List("at")
           select name,
    ];
}
