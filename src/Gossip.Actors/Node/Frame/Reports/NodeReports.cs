namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Reports what happens in the node: counts and logs refusals and limits, publishes events, and
/// answers questions about topics.
/// </summary>
internal sealed class NodeReports(
    NodeContext node, NodeOutputs outputs, CarriedTopics topics,
    IReadOnlyList<IPeerRelations> relations)
{
    /// <summary>The second in which each limit was logged last, from 1; 0: never.</summary>
    private readonly long[] _loggedAt = new long[Enum.GetValues<LimitKind>().Length];

    private readonly StrangerLog _strangers = new(node);
    private readonly PeerProblemLog _peerLog = new(node);

    public PeerEventLog PeerEvents { get; } = new(node, outputs.PeerHistory, relations);

    /// <summary>Occurs with each peer that is presumed to be gone for good.</summary>
    public event Action<Did>? Vanished;

    /// <summary>Performs an effect that only reports; false when it does more.</summary>
    public bool TryReport(Effect effect)
    {
        switch (effect)
        {
            case Effect.Refuse(var code, var detail) { Entry: var entry }:
                Refuse(code, detail);
                if (entry is { } refused)
                {
                    outputs.History.Note(refused, code, node.Now.UnixMilliseconds);
                }

                return true;
            case Effect.RecordLimitReached(var limit, var amount, var detail):
                Exceed(limit, amount, detail);
                return true;
            case Effect.Count(var counter, var amount) { Label: var label }:
                outputs.Status.Count(counter, amount, label);
                return true;
            case Effect.Show(StatusView.Problem(var problem)):
                Report(problem);
                return true;
            case Effect.Show(StatusView.Departure(var peer) departure):
                outputs.PeerProblems.ClearAll(peer);
                outputs.PeerHistory.MarkRemoved(peer);
                if (departure.IsPresumed)
                {
                    PeerEvents.WriteForgotten(peer);
                    Vanished?.Invoke(peer);
                }

                return true;
            case Effect.Show(StatusView.Peers peers):
                outputs.PeerHistory.Update(peers.Connected, node.Now.UnixMilliseconds);
                outputs.Show(peers);
                CompareClocks(peers);
                _peerLog.CheckClocks(peers.All);
                return true;
            case Effect.Show(var view):
                outputs.Show(view);
                return true;
            case Effect.RaiseEvent(var happened):
                Raise(happened);
                return true;
            case Effect.ShowLanes(var call, var lanes):
                outputs.Calls.Answer(call, lanes);
                return true;
            case Effect.ShowTrace(var call, var trace):
                outputs.Calls.Answer(call, trace);
                return true;
            case Effect.ReportDelivered(var entries):
                outputs.NoteDelivery(entries, node);
                return true;
            case Effect.ReportEntriesStored entered:
                outputs.History.Note(entered.Arrived);
                outputs.Events.Publish(entered);
                var now = node.Now.UnixMilliseconds;
                foreach (var twin in outputs.Foreign.Note(entered.Received, now))
                {
                    Raise(new NodeEvent.TwinSeen(twin));
                }

                return true;
            default:
                return false;
        }
    }

    public void Count(Counter counter, long amount) => outputs.Status.Count(counter, amount);

    public void CountRestart() => outputs.Status.CountRestart();

    /// <summary>Counts a received message that no mailbox took.</summary>
    public void CountMailboxDrop(string detail)
    {
        Exceed(LimitKind.Mailbox, 1, detail);
        outputs.Status.Refuse(RefusalCode.QueueFull, detail);
    }

    /// <summary>Counts, keeps and logs a refusal.</summary>
    public void Refuse(RefusalCode code, string detail)
    {
        outputs.Status.Refuse(code, detail);
        node.Logger.Refused(NodeReadModel.Kebab(code), detail);
    }

    /// <summary>Counts a connection that was closed because of <c>members-only</c>.</summary>
    public void RefuseStranger(Did peer, string address, PeerProblem? problem)
    {
        outputs.Status.Refuse(RefusalCode.NotMember, $"{peer} at {address}", peer);
        if (problem is not null)
        {
            outputs.PeerProblems.Note(problem);
        }

        _strangers.Refused(peer, address, problem);
    }

    /// <summary>Records what a greeting showed; null if nothing was wrong.</summary>
    public void Greeted(Did peer, PeerProblem? problem)
    {
        if (problem is null)
        {
            outputs.PeerProblems.ClearSecret(peer);
        }
        else
        {
            Report(problem);
        }
    }

    /// <summary>Counts that a limit was reached, and logs it at most once a second.</summary>
    public void Exceed(LimitKind limit, long amount, string detail)
    {
        outputs.Status.Exceed(limit, amount);
        var second = (long)node.Now.Elapsed.TotalSeconds + 1;
        if (Interlocked.Exchange(ref _loggedAt[(int)limit], second) != second)
        {
            Refuse(RefusalCode.LimitReached, $"{NodeReadModel.Kebab(limit)}: {detail}");
        }
    }

    /// <summary>Counts and logs messages for which a send queue had no room.</summary>
    public void CountDropped(PeerLink link, SendPriority priority, int messages) => Exceed(
        LimitKind.SendQueue,
        messages,
        $"{link.Peer.Tail} at {link.RemoteAddress} reads too slowly and "
        + (priority == SendPriority.Control ? "is disconnected" : "has to pull what it misses"));

    /// <summary>Logs and publishes an event; wakes readers if entries were removed.</summary>
    public void Raise(NodeEvent happened)
    {
        node.Logger.Happened(happened);
        PeerEvents.Write(happened);
        if (happened is NodeEvent.Exchanged(var result))
        {
            outputs.NoteComparison(result);
        }

        if (happened is NodeEvent.PeerAdded added)
        {
            outputs.PeerProblems.ClearRefusals(added.Peer);
            outputs.Status.NoteAdmitted(added.Peer);
        }

        if (happened is NodeEvent.Erased erased)
        {
            outputs.Watermarks.CountErasure(topics.IdOf(erased.Topic));
            outputs.Erasures.Tell(erased);
        }

        var topic = (happened as NodeEvent.Closed)?.Topic ?? (happened as NodeEvent.Revoked)?.Topic;
        if (topic is { } name)
        {
            outputs.Watermarks.Disturb(topics.IdOf(name));
        }

        outputs.Events.Publish(happened);
    }

    private void CompareClocks(StatusView.Peers peers)
    {
        var witnesses = ClockJudge.WitnessesAmong(peers.Connected, node.Self.Did, node.Options);
        node.Clock.SetWitnesses(witnesses);

        // The members were recorded when they connected, by a time that may now prove wrong.
        var now = node.Now.UnixMilliseconds;
        outputs.Facts.Members.ReviewTimesAhead(now);
        foreach (var witness in witnesses)
        {
            outputs.Facts.Members.Renew(witness.Did, now);
        }
    }

    private void Report(PeerProblem problem)
    {
        if (outputs.PeerProblems.Note(problem) && _peerLog.TryReport(problem))
        {
            outputs.PeerProblems.MarkLogged(problem);
        }
    }
}
