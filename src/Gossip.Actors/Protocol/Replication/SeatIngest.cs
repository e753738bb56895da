namespace Gossip.Actors.Protocol;

/// <summary>
/// Admits to a topic what was read from other seats, with the same checks as for a peer.
/// </summary>
internal sealed class SeatIngest(TopicState topic, EntryIngest ingest, PullScheduler pulls)
{
    public void Handle(SeatSignal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case SeatSignal.PageRead read:
                Admit(read.Page, now, outbox);
                pulls.History.SkipTo(read.Starts);
                break;
            case SeatSignal.GapsRead read:
                GiveUp(read);
                break;
        }

        // Even if nothing is new, what a peer has sent can still be waiting for a slow commit.
        topic.Next.Skips.Add(signal.Call);
    }

    /// <summary>A peer may have sent some of the entries while they were read.</summary>
    private void Admit(SeatPage page, ClockReading now, Outbox outbox)
    {
        var before = topic.Next.Entries.Count;
        ingest.Take(default, page.Entries.RemoveAll(IsCovered), page.Proofs, bytes: 0, outbox);
        if (page.Ages is { } ages)
        {
            pulls.Ages.Adopt(ages, topic.Next.EntriesFrom(before), topic.Next, now);
        }
    }

    private bool IsCovered(Entry entry) =>
        topic.Logs.TryGetValue(entry.Dot.Log, out var log)
        && (log.Holds(entry.Dot.Seq) || entry.Dot.Seq < log.Floor || entry.Dot.Seq >= log.End);

    /// <summary>
    /// Gives up the gaps that lie wholly in deleted slots, unless a peer offers their entries. They
    /// are still accepted if they arrive later.
    /// </summary>
    private void GiveUp(SeatSignal.GapsRead read)
    {
        ingest.Expect([.. read.Gaps.Select(gap => gap.DeletedHead).OfType<SignedHeader>()]);
        (LogId, IntervalSet)[] unserved =
        [
            .. from gap in read.Gaps
               where topic.Logs.ContainsKey(gap.Log)
               group gap.Slots by gap.Log into deleted
               let slots = FindUnserved(deleted.Key, deleted.Aggregate((a, b) => a.Union(b)))
               where !slots.IsEmpty
               select (deleted.Key, slots),
        ];
        topic.Next.AddMissed(LogTruncation.Lose(topic, unserved));
    }

    private IntervalSet FindUnserved(LogId log, IntervalSet deleted) => IntervalSet.Of(
        from gap in topic.Logs[log].Gaps
        let slots = IntervalSet.Of(gap)
        where slots.Except(deleted).IsEmpty && !pulls.IsAwaited(log, slots)
        select gap);
}
