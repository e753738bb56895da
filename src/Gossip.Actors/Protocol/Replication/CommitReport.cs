namespace Gossip.Actors.Protocol.Replication;

/// <summary>Tells callers, links and users of this node what a commit changed.</summary>
internal static class CommitReport
{
    /// <summary>Answers the calls that waited for it, and returns the credit of links.</summary>
    public static void Acknowledge(
        PendingCommit stored, PublishDeduplication deduplication, Outbox outbox)
    {
        // Before the answers: a caller then finds its publish counted.
        foreach (var (entry, _, _) in stored.Publishes)
        {
            outbox.Count(Counter.PayloadsPublished, entry.PayloadCount);
        }

        outbox.Count(Counter.EntriesPublished, stored.Publishes.Count);
        foreach (var (publish, place) in stored.Published())
        {
            deduplication.Acknowledge(publish, place, outbox);
        }

        stored.Skips.ForEach(skip => outbox.Add(new Effect.Acknowledge(skip, [])));
        stored.Confirmations.ForEach(asked => outbox.Add(new Effect.Acknowledge(asked, [])));
        if (stored.Shutdown is { } shutdown)
        {
            outbox.Add(new Effect.Acknowledge(shutdown, []));
        }

        if (stored.Rotation is var (call, ends))
        {
            outbox.Add(new Effect.Acknowledge(call, ends));
        }

        if (stored.Placements.Count > 0)
        {
            outbox.Add(new Effect.ReportDelivered([.. stored.Placements]));
        }

        if (stored.Bounds.Count > 0)
        {
            outbox.Count(Counter.EntriesTrimmed, stored.Bounds.Sum(b => b.Trimmed));
            outbox.Count(Counter.SlotsLost, stored.Bounds.Sum(b => b.Lost));
        }

        foreach (var (link, bytes) in stored.Credits)
        {
            outbox.Add(new Effect.Credit(link, bytes));
        }
    }

    /// <summary>Raises its events, and names the entries that it stored.</summary>
    public static void RaiseEvents(PendingCommit stored, TopicName topic, Outbox outbox)
    {
        if (stored.Entries.Count > 0)
        {
            // An early push that has returned is no sign of another process with this key.
            var own = stored.ReturnedEarlyPush is { } returned
                ? [.. stored.Written, .. stored.Entries.Where(entry => entry.Dot == returned)]
                : stored.Written;
            var received = stored.Entries.FindAll(entry => Array.IndexOf(own, entry) < 0);
            outbox.Add(new Effect.ReportEntriesStored(topic, [.. own], [.. received])
            {
                Arrived = [.. stored.Arrived],
            });
        }

        if (stored is { Closed: [], Policies: [], Erased: [], Revoked: [], Reopened: [] })
        {
            return;
        }

        NodeEvent[] events =
        [
            .. stored.Closed,
            .. from entry in stored.Policies
               let rotation = entry.Header.Statement
               where rotation is not null
               select new NodeEvent.Rotated(
                   topic, entry.Header.Log.Author, rotation.Successor, entry.Dot),
            .. stored.Erased.Select(e => new NodeEvent.Erased(topic, e.Dot, e.Entry, e.By)),
            .. stored.Revoked,
            .. stored.Reopened,
        ];
        foreach (var happened in events)
        {
            outbox.Add(new Effect.RaiseEvent(happened));
        }
    }
}
