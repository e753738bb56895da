namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Truncates the logs of one topic: raises floors for retention, and gives up gaps that no peer can
/// serve. Policy logs are kept whole, since permissions follow from all of it.
/// </summary>
internal static class LogTruncation
{
    /// <summary>
    /// Raises floors as far as allowed: undelivered entries stay. The last entry goes only in a
    /// public topic, and only if its log has not grown since retention measured it.
    /// </summary>
    public static void Trim(TopicState topic, IEnumerable<Dot> floors)
    {
        foreach (var (log, wanted) in floors)
        {
            if (topic.Logs.TryGetValue(log, out var state) && !topic.IsPolicyLog(log))
            {
                RaiseFloor(topic, state, FloorFor(wanted, state, topic), wanted);
            }
        }
    }

    /// <summary>As above, and answers the call once that is durable.</summary>
    public static void Trim(TopicState topic, Signal.TrimStep step)
    {
        Trim(topic, step.Floors);
        topic.Next.Skips.Add(step.Call);
    }

    /// <summary>
    /// Raises floors to any delivered slot, and answers the call once that is durable. In a topic
    /// with an owner each log keeps its last entry, because a revocation cuts the log there.
    /// </summary>
    public static void Purge(TopicState topic, Signal.Purge purge)
    {
        foreach (var (log, wanted) in purge.Floors)
        {
            if (!topic.Logs.TryGetValue(log, out var state) || topic.IsPolicyLog(log))
            {
                continue;
            }

            var floor = topic.Name.IsPublic && wanted == state.IdleFloor
                ? wanted
                : Math.Min(wanted, state.FloorMost);
            RaiseFloor(topic, state, floor, wanted);
        }

        // Another purge may have raised these floors in a commit that is not durable yet.
        topic.Next.Skips.Add(purge.Call);
    }

    /// <summary>Deletes all that a log of a memory topic has below a slot.</summary>
    public static void Expire(TopicState topic, LogState log, long floor)
    {
        Invariant.Holds(topic.Name.IsInMemory, $"{log.Log} is durable, and cannot expire");
        if (floor > log.FloorMax || Math.Min(floor, log.End) > log.Floor)
        {
            Change(topic, log, log.Expire(floor), 0);
        }
    }

    /// <summary>Gives up gaps that no connected peer could serve.</summary>
    /// <returns>How many of those entries this node has never delivered.</returns>
    public static long Lose(TopicState topic, (LogId Log, IntervalSet Slots)[] unserved)
    {
        var undelivered = Int128.Zero;
        foreach (var (log, slots) in unserved)
        {
            var state = topic.Logs[log];
            var (lost, expected) = (state.Lost.Slots, state.ExpectedHead);
            var before = state.Lost;
            while (state.FirstGap is { } gap && slots.Contains(gap.First))
            {
                state.LoseGap();
            }

            if (expected is not null && state.HeadId == expected.Id)
            {
                topic.Next.DeletedHeads.Add(expected);
            }

            // Every node that is new to a memory topic finds the beginnings of its logs gone.
            var isExpected = topic.Name.IsInMemory && state.Delivered == 0;
            Change(topic, state, 0, isExpected ? 0 : state.Lost.Slots - lost);
            topic.Next.Revised.Add(log);
            undelivered += CountUndelivered(state, state.Lost.Except(before));
        }

        return long.CreateSaturating(undelivered);
    }

    /// <summary>Gives up the gaps below a slot, which are not wanted and so do not count as lost.
    /// </summary>
    public static void PassGapsBelow(TopicState topic, LogState state, long slot)
    {
        while (!state.Holdings.Islands.IsEmpty && state.FirstGap?.Last < slot)
        {
            Invariant.Holds(!topic.IsPolicyLog(state.Log), $"{state.Log} skips part of a policy");
            topic.Next.AddMissed(CountUndelivered(state, IntervalSet.Of(state.FirstGap.Value)));
            state.LoseGap();
            Change(topic, state, 0, 0);
            topic.Next.Revised.Add(state.Log);
        }
    }

    /// <summary>
    /// Takes signed headers beyond the held entries, and returns their logs. A peer that has
    /// deleted a whole log sends its last header in place of entries.
    /// </summary>
    public static LogId[] Expect(
        TopicState topic, IEnumerable<SignedHeader> headers, EntryValidator rules)
    {
        var logs = new List<LogId>();
        var hasDeletedHeads = topic.Name is { IsPublic: true, IsInMemory: false };
        foreach (var header in headers.Where(_ => hasDeletedHeads))
        {
            var (log, seq) = header.Header.Dot;
            var state = topic.Logs.GetValueOrDefault(log) ?? new(log);
            if (state.ClosedAt is null && seq > state.Holdings.Last
                && !(seq < state.ExpectedHead?.Header.Seq)
                && topic.Permissions.RulingOn(log).PermissionState == PermissionState.Admitted
                && rules.RefusalOf(header) is null && rules.IsSigned(header))
            {
                topic.LogOf(log).ExpectedHead = header.Detached();
                logs.Add(log);
            }
        }

        return [.. logs];
    }

    private static void RaiseFloor(TopicState topic, LogState state, long floor, long wanted)
    {
        if (floor <= state.FloorMax)
        {
            return;
        }

        var log = state.Log;
        Invariant.Holds(floor <= wanted, $"{log} would lose more than the slots below {wanted}");
        Invariant.Holds(!topic.IsPolicyLog(log), $"{log} would lose part of a policy");
        Invariant.Holds(
            topic.Name.IsPublic || floor <= state.Holdings.Head,
            $"{log} would lose the entry at which a revocation cuts it");
        Change(topic, state, state.Trim(floor), 0);
        topic.Next.Floors.Add(new(log, floor));
    }

    /// <summary>
    /// If the log was cut since it was measured, the floor falls back to the start of a segment,
    /// which also suits entities and every store.
    /// </summary>
    private static long FloorFor(long wanted, LogState state, TopicState topic) =>
        wanted <= state.FloorMost || (topic.Name.IsPublic && wanted == state.IdleFloor)
            ? wanted
            : topic.SegmentLength.FloorAt(state.FloorMost);

    /// <summary>A closure can make a node request entries again that it had deleted.</summary>
    private static long CountUndelivered(LogState state, IntervalSet slots) =>
        slots.Within(Math.Max(state.Delivered + 1, state.FloorMax), Dot.SeqMax).Slots;

    private static void Change(TopicState topic, LogState state, long trimmed, long lost)
    {
        topic.Next.Bounds.Add((trimmed, Math.Max(0, lost)));
        topic.Next.Clip(state);
    }
}
