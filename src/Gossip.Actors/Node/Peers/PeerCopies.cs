namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Finds out whether connected peers hold a topic's entries. It asks them about each log: equal
/// roots do not show what a peer has purged, and a peer that is leaving or purging too reports no
/// entries. A report proves nothing, so only cluster members and invited writers are asked.
/// </summary>
internal sealed class PeerCopies(
    NodeContext node, NodeFacts facts, CarriedTopics topics, EntryTracer tracer, MachineCalls calls)
    : IPeerFloors
{
    public IEnumerable<Did> KnownMembers => facts.Members.Remembered.Concat(node.Options.Members);

    /// <summary>The slots of each log that are delivered and still stored.</summary>
    public static Dictionary<LogId, IntervalSet> SlotsOf(StatusView.Delivery? delivery) =>
        (delivery?.Clock ?? VectorClock.Zero).Components.ToDictionary(
            log => log.Key,
            log => IntervalSet.UpTo(log.Value)
                .Except(delivery!.Missing.GetValueOrDefault(log.Key, IntervalSet.Empty)));

    /// <summary>All slots of each log that are stored.</summary>
    public static Dictionary<LogId, IntervalSet> SlotsOf(TopicRecord record)
    {
        var islands = record.Islands.ToLookup(island => island.Dot.Log);
        return record.Logs.ToDictionary(
            log => log.Log, log => new LogState(log, islands[log.Log]).Held);
    }

    public List<Did> KeepersOf(TopicId topic)
    {
        var (writers, now) = (topics.WritersOf(topic), node.Now.UnixMilliseconds);
        return tracer.Peers
            .Where(peer => facts.Members.Includes(peer, now) || writers.Allow(peer)).ToList();
    }

    /// <summary>A node that is not connected is asked through the peers that are.</summary>
    public async Task<long?> FloorOfAsync(
        Did peer, TopicId topic, LogId log, CancellationToken stop)
    {
        Did?[] routes = tracer.Peers.Contains(peer) ? [null] : [.. KeepersOf(topic)];
        foreach (var through in routes)
        {
            var trace = await tracer.AskAsync(peer, topic, null, new(log, 1), through, stop)
                .ConfigureAwait(false);
            if (trace.IsReport)
            {
                return trace.Log?.Holdings.Floor ?? 1;
            }

            if (trace.State is EntryState.NotShared or EntryState.OutOfScope && through is null)
            {
                return 0;
            }
        }

        return null;
    }

    /// <summary>As below, but first gives peers a round in which to fetch what they lack.</summary>
    public async Task<long> CountAfterSyncAsync(
        TopicId topic, Dictionary<LogId, IntervalSet> slots, CancellationToken stop)
    {
        if (await CountUncopiedAsync(topic, slots, stop).ConfigureAwait(false) == 0)
        {
            return 0;
        }

        await calls.SyncAsync(null, null, stop).ConfigureAwait(false);
        return await CountUncopiedAsync(topic, slots, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Counts those of the slots that no connected peer reports to hold. A peer that keeps less of
    /// the topic than this node, or has no lasting disk, is not asked.
    /// </summary>
    public async Task<long> CountUncopiedAsync(
        TopicId topic, Dictionary<LogId, IntervalSet> slots, CancellationToken stop)
    {
        var known = await calls.CallAsync<SoleCopies>(
            new MachineId.VersionVectors(), call => new Signal.FindSoleCopies(topic, call, [], []))
            .WaitAsync(stop).ConfigureAwait(false);

        // What the seats of a shared store hold are the very rows that would be deleted.
        var peers = KeepersOf(topic)
            .Except(known.Uncounted.Shorter).Except(known.Uncounted.WithoutDisk)
            .Where(peer => !facts.HasSeatHere(peer)).ToList();
        var count = 0L;
        foreach (var (log, held) in slots)
        {
            var uncopied = held;
            foreach (var peer in peers.ToArray().TakeWhile(_ => !uncopied.IsEmpty))
            {
                var trace = await tracer
                    .AskAsync(peer, topic, null, new(log, uncopied.Last), null, stop)
                    .ConfigureAwait(false);
                if (!trace.IsReport)
                {
                    peers.Remove(peer);
                }
                else if (trace.Log is { } digest)
                {
                    uncopied = uncopied.Except(digest.Holdings.Held);
                }
            }

            count += uncopied.Slots;
        }

        return count;
    }
}
