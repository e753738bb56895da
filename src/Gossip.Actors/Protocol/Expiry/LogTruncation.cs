namespace Gossip.Actors.Protocol;

/// <summary>
/// Truncates the logs of one topic: raises floors for retention, and gives up gaps that no peer can
/// serve. Policy logs are kept whole, since permissions follow from all of it.
/// </summary>
internal static class LogTruncation
{
    /// <summary>
    /// Raises floors as far as allowed: undelivered entries and the last segment stay.
    /// </summary>
    public static void Trim(TopicState topic, IEnumerable<Dot> floors)
    {
        foreach (var (log, wanted) in floors)
        {
            if (topic.Logs.TryGetValue(log, out var state)
                && !topic.IsPolicyLog(log)
                && Math.Min(wanted, state.FloorMost) is var floor
                && floor > state.FloorMax)
            {
                var lost = state.Lost.Slots;
                Change(topic, state, state.Trim(floor), state.Lost.Slots - lost);
            }
        }
    }

    /// <summary>Gives up gaps that no connected peer could serve.</summary>
    public static void Lose(TopicState topic, IEnumerable<(LogId Log, IntervalSet Slots)> unserved)
    {
        foreach (var (log, slots) in unserved)
        {
            var state = topic.Logs[log];
            var lost = state.Lost.Slots;
            while (state.FirstGap is { } gap && slots.Contains(gap.First))
            {
                state.LoseGap();
            }

            Change(topic, state, 0, state.Lost.Slots - lost);
        }
    }

    private static void Change(TopicState topic, LogState state, long trimmed, long lost)
    {
        topic.Next.Bounds.Add((trimmed, Math.Max(0, lost)));
        topic.Next.Clip(state);
    }
}
