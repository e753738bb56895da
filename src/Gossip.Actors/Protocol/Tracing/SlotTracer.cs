namespace Gossip.Actors.Protocol.Tracing;

/// <summary>Tells what one topic knows of a slot: held, delivered, waiting, requested.</summary>
internal sealed class SlotTracer(TopicState topic, Delivery delivery, TopicSync sync)
{
    /// <summary>Ranges above gaps that a report shows: it is for people.</summary>
    private const int RangesMax = 16;

    public EntryTrace Trace(Dot dot)
    {
        var state = topic.Logs.GetValueOrDefault(dot.Log);
        var (offered, requestedFrom) = sync.Trace(dot);
        var trace = new EntryTrace(StateOf(dot, state))
        {
            Dot = dot,
            Log = topic.Durable.TryGetValue(dot.Log, out var digest)
                ? digest with { Holdings = digest.Holdings.Lowest(RangesMax) }
                : null,
            Offered = offered,
            RequestedFrom = requestedFrom,
        };
        return trace.State == EntryState.Waiting
            ? trace with { WaitsFor = WaitsFor(dot, state!) }
            : trace;
    }

    /// <summary>Notes from whom the entries after the first ones of the next commit came.</summary>
    public void Note(int first, Signal.Received received)
    {
        var arrived = topic.Next.Arrived;
        for (var i = first; i < topic.Next.Entries.Count; i++)
        {
            var (log, seq) = topic.Next.Entries[i].Dot;
            if (arrived.Count > 0 && arrived[^1] is var last && last.Slots.Last + 1 == seq
                && ReferenceEquals(last.From, received.From) && last.Log == log)
            {
                arrived[^1] = last with { Slots = new(last.Slots.First, seq) };
                continue;
            }

            var how = received.Message is GossipMessage.Announcement ? EntryArrival.Pushed
                : sync.Pulls.IsAnnounced(received.Link, log) ? EntryArrival.Pulled
                : EntryArrival.Repaired;
            arrived.Add(new(log, new(seq, seq), received.From, how));
        }
    }

    private EntryState StateOf(Dot dot, LogState? state)
    {
        var permission = topic.Permissions.RulingOn(dot.Log);
        return permission.PermissionState != PermissionState.Admitted ? EntryState.NotAdmitted
            : dot.Seq >= Math.Min(permission.End, state?.End ?? long.MaxValue) ? EntryState.PastEnd
            : state is null ? EntryState.Missing
            : dot.Seq < state.Floor ? EntryState.Forgotten
            : state.Lost.Contains(dot.Seq) ? EntryState.Lost
            : !state.Holds(dot.Seq) && state.Skipped.Contains(dot.Seq) ? EntryState.Lost
            : !state.Holds(dot.Seq) ? EntryState.Missing
            : dot.Seq <= state.Delivered || permission.IsPolicyLog ? EntryState.Delivered
            : EntryState.Waiting;
    }

    /// <summary>A gap of its own log, or what the log's next entry waits for.</summary>
    private Dot? WaitsFor(Dot dot, LogState state) =>
        state.NextToDeliver > state.Holdings.Head ? new(dot.Log, state.Holdings.Head + 1)
        : delivery.BlockedOn(dot.Log);
}
