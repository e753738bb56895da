namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Lets an operator give up entries of which no copy is left, so that delivery continues. Nothing
/// is deleted: an entry that arrives after all is stored, and delivered late.
/// </summary>
internal static class SlotSkipping
{
    /// <summary>Skips the missing entries of a log up to a slot, or declines the call.</summary>
    public static void Skip(TopicState topic, Delivery delivery, Signal.Skip asked, Outbox outbox)
    {
        var (_, call, dot) = asked;
        if (ObjectionTo(dot, topic, delivery) is { } reason)
        {
            outbox.Add(new Effect.Decline(call, "skip-refused",
                $"{dot.Name} cannot be skipped: {reason}."));
            return;
        }

        var log = topic.LogOf(dot.Log);
        LogTruncation.Lose(topic, [(dot.Log, IntervalSet.UpTo(dot.Seq))]);
        topic.Next.Bounds.Add((0, log.SkipUpTo(dot.Seq)));
        topic.Next.Skips.Add(call);
    }

    private static string? ObjectionTo(Dot dot, TopicState topic, Delivery delivery)
    {
        var log = topic.Logs.GetValueOrDefault(dot.Log) ?? new(dot.Log);
        var isAwaited = log.Gaps.Contains(dot.Seq)
            || delivery.BlockedLogs.Select(delivery.BlockedOn)
                .Any(awaited => awaited?.Log == dot.Log && awaited.Value.Seq >= dot.Seq);
        return log.Lost.Contains(dot.Seq) || log.Skipped.Contains(dot.Seq) ? null
            : log.Holds(dot.Seq) ? "this node holds the entry"
            : topic.IsPolicyLog(dot.Log) ? "it is part of the topic's policy"
            : dot.Seq < log.Floor || dot.Seq >= log.End || !isAwaited
                ? "no entry waits for it on this node"
            : null;
    }
}
