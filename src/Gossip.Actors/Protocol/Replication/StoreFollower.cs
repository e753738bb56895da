using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Adds to a topic what other nodes have written to the store that they share with this one. They
/// have verified those entries, so they are neither checked nor written again.
/// </summary>
/// <remarks>
/// What a replica holds and has delivered is always a part of what the store has, together with the
/// changes that wait for the next commit. Commits and answers only add to that, so nothing has to
/// be undone. Everything that takes something away is a revision, after which the other nodes load
/// the topic again. See docs/internals/one-store.md.
/// </remarks>
internal sealed class StoreFollower(TopicState topic, Delivery delivery)
{
    private const string Unexpected = "the shared store has not delivered what this node has";

    /// <summary>
    /// Applies the answer to a commit, and adds the changes to what is told of that commit. Returns
    /// false if the topic must be loaded again. Its state is then no longer usable.
    /// </summary>
    public bool TryApply(PendingCommit stored, StoreNews news, Outbox outbox)
    {
        if (!news.IsRefused)
        {
            stored.Renumber(news.Positions);
        }

        SortedSet<LogId> changed = news.Logs.IsEmpty
            ? [.. news.Entries.Select(placed => placed.Entry.Header.Log)]
            : [.. news.Logs.Select(record => record.Log)];

        // A revision that waits was decided without these changes.
        if (news.MustReload || changed.Overlaps(topic.Next.Revised))
        {
            return false;
        }

        var before = changed.ToDictionary(log => log, log => topic.LogOf(log).Delivered);
        var islands = news.Islands.ToLookup(island => island.Dot.Log);
        foreach (var record in news.Logs)
        {
            Replace(record, [.. islands[record.Log]]);
        }

        if (news.Logs.IsEmpty && !news.Entries.All(placed => TryDeliver(placed.Entry)))
        {
            return false;
        }

        delivery.MoveTo(news.Position);
        foreach (var log in changed)
        {
            delivery.Follow(topic.Logs[log], before[log]);
        }

        topic.Erasures.ReviewHeld(changed);

        // No digest may show an entry that waits for the next commit, which tells of such logs.
        changed.ExceptWith(topic.Next.Entries.Select(entry => entry.Header.Log));
        ImmutableArray<(long, Entry)> entries =
            [.. news.Entries.Where(each => each.Entry.Dot is var (log, seq)
                && seq > before.GetValueOrDefault(log, Dot.SeqMax))];
        stored.AddFollowed(topic, changed, entries);
        outbox.Count(Counter.EntriesReceived, entries.Length);
        return true;
    }

    /// <summary>Returns false if the entry contradicts one that waits for the next commit.
    /// </summary>
    private bool TryDeliver(Entry entry)
    {
        var (header, state) = (entry.Header, topic.Logs[entry.Header.Log]);
        if (header.Seq <= state.Delivered)
        {
            return true;
        }

        if (state.Holds(header.Seq))
        {
            var waiting = topic.Next.Entries.Find(other => other.Dot == entry.Dot);
            if (waiting is not null && waiting.Id != entry.Id)
            {
                return false;
            }

            Drop(waiting);
        }
        else if (state.Contradicts(header, entry.Id))
        {
            return false;
        }
        else
        {
            state.Add(header, entry.Id);
        }

        state.Deliver(header.Seq, entry.Id);
        delivery.Past.Implied.Record(state, DeliveryHeader.Of(entry.SignedHeader));
        return true;
    }

    /// <summary>Takes a log as it is stored, and repeats the changes that wait.</summary>
    private void Replace(LogRecord stored, OutOfOrderEntry[] islands)
    {
        var state = topic.Logs[stored.Log];
        var delivered = state.Delivered;
        Invariant.Holds(stored.Delivered >= delivered, Unexpected);
        state.Load(
            stored.FloorMax >= state.FloorMax ? stored : stored with
            {
                Floor = state.Floor,
                FloorMax = state.FloorMax,
                Lost = state.Lost,
            },
            islands);
        if (state.Delivered > delivered)
        {
            delivery.Past.Implied.Follow(state);
        }

        foreach (var entry in topic.Next.Entries.FindAll(e => e.Header.Log == stored.Log))
        {
            // Anti-entropy finds the fork that a dropped entry would have shown.
            if (entry.Header.Seq <= state.Holdings.Head || state.Holds(entry.Header.Seq)
                || state.Contradicts(entry.Header, entry.Id))
            {
                Drop(entry);
            }
            else
            {
                state.Add(entry.Header, entry.Id);
            }
        }
    }

    private void Drop(Entry? waiting)
    {
        if (waiting is not null)
        {
            topic.Next.Entries.RemoveAt(topic.Next.Entries.FindIndex(e => e.Dot == waiting.Dot));
            delivery.Headers.RemoveArrived(waiting.Dot);
        }
    }
}
