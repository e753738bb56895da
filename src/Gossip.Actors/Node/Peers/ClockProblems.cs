namespace Gossip.Actors.Node.Peers;

/// <summary>Describes a node's doubt of its clock.</summary>
internal static class ClockProblems
{
    /// <summary>More peers would make the message unreadable.</summary>
    private const int NamedMax = 3;

    public static IEnumerable<NodeProblem> Of(ClockVerdict clock)
    {
        if (!clock.IsInDoubt)
        {
            yield break;
        }

        var writes = clock.IsTimeUnknown
            ? "It cannot tell the right time, so new deadlines may be too late."
            : $"It corrects the times that it writes by {ClockOffsets.Show(clock.Correction)}.";
        yield return new(
            NodeProblemCodes.ClockInDoubt,
            $"{CauseOf(clock)} The node takes over no delayed messages, and drops nothing for "
            + $"other nodes as expired. {writes}",
            "Run a time service on all machines. If this node's clock is right, run: "
            + "gossip clock confirm");
    }

    private static string CauseOf(ClockVerdict clock)
    {
        var differences = clock.Dissenters.Take(NamedMax).Select(dissenter =>
            $"{ClockOffsets.Show(-dissenter.Offset)} from that of "
            + NodeName.Describe(dissenter.Witness.Name, $"{dissenter.Witness.Did}"));
        return clock.Dissenters.IsEmpty
            ? $"This node's clock has jumped by {ClockOffsets.Show(clock.Jump)}, and is trusted "
                + $"again after {ClockJudge.SettlingTime.TotalMinutes:0} minutes."
            : $"This node's clock differs by {string.Join(", and by ", differences)}.";
    }
}
