using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Tells what became of an entry: at this node, and at peers that it asks. Answers peers that ask,
/// only in topics that both share.
/// </summary>
internal sealed class EntryTracer(
    NodeContext node, StoreAccess storage, TopicFaults faults, EntryHistory history,
    RunningPurges purges, MachineCalls calls, SignalRouter router, NodeReports reports,
    ConnectionTable connections)
    : IEntryQueries
{
    /// <summary>Questions of peers that are answered at the same time; others get no answer.
    /// </summary>
    private const int AnswersMax = 64;

    /// <summary>
    /// Questions a second that are passed on to another peer. It counts them as this node's, which
    /// needs that peer for more than that.
    /// </summary>
    private const int PassedOnPerSecond = 20;

    private readonly TokenBucket _passedOn = new(PassedOnPerSecond, PassedOnPerSecond);

    private readonly ConcurrentDictionary<(Link Link, long Request), Question> _asked = new();
    private long _last;
    private int _answering;

    /// <summary>The peers that can be asked.</summary>
    public IEnumerable<Did> Peers => connections.All.Select(link => link.Peer).Distinct();

    /// <summary>What became of an entry at this node, named by its id, its slot, or both.</summary>
    public async Task<EntryTrace> TraceHereAsync(
        TopicId topic, EntryId? id, Dot? dot, CancellationToken stop)
    {
        try
        {
            var stored = await FindAsync(topic, id, dot, stop).ConfigureAwait(false);
            var refusal = history.RefusalOf(topic, id ?? stored?.Id, dot);
            var trace = (dot ?? stored?.Dot ?? refusal?.Entry.Dot) is { } slot
                ? await calls.CallAsync<EntryTrace>(
                    new MachineId.Topic(topic), call => new Signal.Trace(topic, call, slot))
                    .WaitAsync(node.Options.Times.PullTimeout, node.Time, stop)
                    .ConfigureAwait(false)
                : new(EntryState.Unknown);
            return Complete(trace, stored, id) with
            {
                Fault = trace.IsHeld ? null : faults.Of(topic),
                Refusal = refusal is var (entry, code, at)
                    ? new(NodeReadModel.Kebab(code), connections.Find(entry.Link)?.Peer, at)
                    : null,
            };
        }
        catch (GossipException e)
        {
            return new(EntryState.Failed)
            {
                Id = id,
                Dot = dot,
                Fault = faults.Of(topic) ?? e.Code,
            };
        }
        catch (TimeoutException)
        {
            return new(EntryState.Failed) { Id = id, Dot = dot, Fault = "topic-busy" };
        }
    }

    /// <summary>
    /// Asks a peer, or with <paramref name="through"/> another peer to ask it. Never fails: the
    /// report says why there is none.
    /// </summary>
    public async Task<EntryTrace> AskAsync(
        Did peer, TopicId topic, EntryId? id, Dot? dot, Did? through, CancellationToken stop)
    {
        var asked = through ?? peer;
        var best = new EntryTrace(EntryState.NotConnected);
        foreach (var link in connections.All.Where(link => link.Peer.Equals(asked)))
        {
            var trace = await AskAsync(link.Id, new(
                topic, Interlocked.Increment(ref _last), id, dot, through is null ? null : peer),
                stop).ConfigureAwait(false);
            if (trace.IsReport)
            {
                return trace;
            }

            best = trace;
        }

        return best;
    }

    public async Task AnswerAsync(Link link, GossipMessage.EntryQuery query)
    {
        try
        {
            var (topic, request, id, dot, peer) = query;
            var other = peer is null || peer.Equals(node.Self.Did) ? null : peer;
            if (Interlocked.Increment(ref _answering) > AnswersMax
                || (other is not null && !MayPassOn()))
            {
                reports.Refuse(RefusalCode.QueueFull, $"{link}: too many queries");
                return;
            }

            // Read first: a purge that begins later finds that the peer is removing the entries.
            var isPurging = other is null && purges.Includes(topic);
            var stop = node.Stopping;
            var trace = other is null
                ? await TraceHereAsync(topic, id, dot, stop).ConfigureAwait(false)
                : await PassOnAsync(other, topic, id, dot, stop).ConfigureAwait(false);
            trace = isPurging ? trace with { Log = null } : trace;
            router.Tell(
                new Signal.Send(link, new GossipMessage.EntryReport(topic, request, trace)));
        }
        finally
        {
            Interlocked.Decrement(ref _answering);
        }
    }

    /// <summary>
    /// Asks another peer for one that asked here. Why there is no report stays here: it would tell
    /// whom this node knows, and what they share.
    /// </summary>
    private async Task<EntryTrace> PassOnAsync(
        Did peer, TopicId topic, EntryId? id, Dot? dot, CancellationToken stop)
    {
        var trace = await AskAsync(peer, topic, id, dot, null, stop).ConfigureAwait(false);
        return trace.IsReport || trace.State == EntryState.Failed
            ? trace
            : new(EntryState.NotConnected);
    }

    private bool MayPassOn()
    {
        lock (_passedOn)
        {
            return _passedOn.Take(1, node.Now.Elapsed) == 1;
        }
    }

    public void Take(Link link, long request, EntryTrace trace)
    {
        if (_asked.TryRemove((link, request), out var question))
        {
            question.TrySetResult(trace);
        }
    }

    private async Task<EntryTrace> AskAsync(
        Link link, GossipMessage.EntryQuery query, CancellationToken stop)
    {
        var question = _asked[(link, query.Request)] = new();
        try
        {
            router.Tell(new Signal.Send(link, query));
            var closed = connections.Find(link)?.Closed ?? Task.CompletedTask;
            await Task.WhenAny(question.Task, closed)
                .WaitAsync(node.Options.Times.PullTimeout, node.Time, stop).ConfigureAwait(false);
            question.TrySetResult(new(EntryState.NotConnected));
            return await question.Task.ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new(EntryState.NotAnswered);
        }
        finally
        {
            // This also ends the wait for the connection, which can last for weeks.
            Take(link, query.Request, new(EntryState.NotAnswered));
        }
    }

    private async Task<StoredEntry?> FindAsync(
        TopicId topic, EntryId? id, Dot? dot, CancellationToken stop)
    {
        if (id is null && dot is var (log, seq))
        {
            var headers = await storage.AskAsync(store => store.ReadHeadersAsync(
                topic, log, new(seq, seq), 1, stop)).ConfigureAwait(false);
            id = headers.IsEmpty ? null : headers[0].Id;
        }

        if (id is not { } known)
        {
            return null;
        }

        var found = await storage.AskAsync(store => store.LocateAsync(known, known, 1, stop))
            .ConfigureAwait(false);
        return found.FirstOrDefault(entry => entry.Topic == topic);
    }

    private EntryTrace Complete(EntryTrace trace, StoredEntry? stored, EntryId? id)
    {
        if (stored is null)
        {
            // The slot may be held, but with another entry: its log has two histories.
            return trace with
            {
                Id = id,
                State = id is not null && trace.IsHeld ? EntryState.Missing : trace.State,
            };
        }

        var arrival = history.ArrivalOf(stored.Dot);
        var isOwn = arrival is null && stored.Dot.Log.Author.Equals(node.Self.Did);
        return trace with
        {
            Id = stored.Id,
            Position = stored.Position,
            ArrivedAt = stored.ArrivedAt,
            Arrival = arrival?.Arrival
                ?? (isOwn ? EntryArrival.Published : EntryArrival.Unknown),
            From = arrival?.From,
        };
    }

    private sealed class Question()
        : TaskCompletionSource<EntryTrace>(TaskCreationOptions.RunContinuationsAsynchronously);
}
