using System.Collections.Immutable;
using Gossip.Actors.Features.Trust.Rules;
using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust;

/// <summary>
/// Reads every delivered attestation into a trust graph and answers from it. A graph answers once
/// it has read everything. When entries are removed, the old graph answers until a new one has
/// caught up, so that no score drops meanwhile.
/// </summary>
internal sealed class TrustGraphReader(
    NodeContext node, StoreAccess storage, EventStreams events, NodeReadModel readModel,
    DeliveryWatermarks watermarks, TopicId topic)
    : ITrustSource
{
    private readonly TopicReader _reader =
        new(storage, watermarks, topic) { PageEntries = 256 };

    private readonly Lock _gate = new();
    private readonly Pulse _changed = new();
    private readonly Pulse _shown = new();
    private readonly Pulse _asked = new();
    private TrustGraph? _graph;
    private long _read;
    private long _heard;
    private bool _isStopped;

    public Task NextChange => _changed.Next;

    /// <summary>The last slot of this node's own log; 0 once it has ended.</summary>
    public long OwnSeq { get; private set; }

    public ImmutableSortedDictionary<string, long> Counters
    {
        get
        {
            lock (_gate)
            {
                return ImmutableSortedDictionary<string, long>.Empty
                    .Add("trust-attestations", _graph?.Count ?? 0)
                    .Add("trust-authors-left-out", _graph?.LeftOut.Count ?? 0);
            }
        }
    }

    public ValueTask<TrustScore> ScoreAsync(
        Did viewpoint, Did subject, CancellationToken stop) =>
        AskAsync(viewpoint, graph => graph.ScoreOf(viewpoint, subject), stop);

    public ValueTask<ImmutableArray<ScoredIdentity>> ReachingAsync(
        Did viewpoint, Score least, CancellationToken stop) =>
        AskAsync(viewpoint, graph => graph.Reaching(viewpoint, least), stop);

    /// <summary>This node's current attestation of an identity; null when there is none.</summary>
    public ValueTask<TrustEdge?> OwnAsync(Did subject, CancellationToken stop) =>
        AskAsync(node.Self.Did, graph => graph.EdgeOf(node.Self.Did, subject), stop);

    /// <summary>Completes when all entries up to this position are in the graph.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public async Task ReachAsync(long position, CancellationToken stop) =>
        await WhenAsync(() => (_read >= position, true), stop).ConfigureAwait(false);

    public static TrustGraph Begin(Did self, GossipLimitOptions sizes) =>
        new(self, sizes.TrustAttestationsMax);

    public async Task RunAsync(CancellationToken stop)
    {
        var graph = Begin(node.Self.Did, node.Options.Sizes);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(graph, stop).ConfigureAwait(false);
            }
            catch (GossipException)
            {
                // An error of the store, which the node's status shows; the graph is intact.
                await Task.Delay(node.Options.Times.ActorRetry, node.Time, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }

            lock (_gate)
            {
                graph = graph.Anew();
            }
        }
    }

    /// <summary>Ends all waits with an error, because nothing more is read.</summary>
    public void Stop()
    {
        Volatile.Write(ref _isStopped, true);
        _shown.Beat();
    }

    /// <summary>Reads from the first entry on; returns when the graph must be rebuilt.</summary>
    private async Task FollowAsync(TrustGraph graph, CancellationToken stop)
    {
        long? takenBack = null;
        for (var position = 0L; ;)
        {
            var asked = _asked.Next;
            var page = await _reader.ReadPageAsync(position, null, stop).ConfigureAwait(false);
            if (page.History!.TakenBack != (takenBack ??= page.History.TakenBack))
            {
                return;
            }

            var changed = Take(graph, page.Entries);
            position = page.Through;
            if (page.Entries.IsEmpty && !Show(graph, position))
            {
                return;
            }

            Tell(changed);
            if (page.Entries.IsEmpty)
            {
                await Task.WhenAny(page.Changed, asked).WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private List<TrustEdge> Take(TrustGraph graph, ImmutableArray<DeliveredEntry> page)
    {
        var changed = new List<TrustEdge>();
        lock (_gate)
        {
            foreach (var (position, entry) in page)
            {
                if (graph.Take(entry, out var refusal) is { } edge && graph == _graph)
                {
                    changed.Add(edge);
                }

                if (position <= _heard)
                {
                    continue;
                }

                _heard = position;
                if (refusal is not null)
                {
                    readModel.Refuse(RefusalCode.AttestationInvalid, refusal);
                }

                if (entry.Header.Log.Author.Equals(node.Self.Did))
                {
                    OwnSeq = entry.Header.IsEnd ? 0 : entry.Header.Seq;
                }
            }
        }

        return changed;
    }

    /// <summary>Uses a graph that has read everything; false when it must read again.</summary>
    private bool Show(TrustGraph graph, long position)
    {
        bool isNew;
        lock (_gate)
        {
            if (graph.IsStale)
            {
                return false;
            }

            isNew = _graph != graph;
            (_graph, _read) = (graph, Math.Max(_read, position));
        }

        if (isNew)
        {
            _changed.Beat();
        }

        _shown.Beat();
        return true;
    }

    private void Tell(List<TrustEdge> changed)
    {
        foreach (var edge in changed)
        {
            events.Publish(
                new NodeEvent.Attested(edge.From, edge.To, edge.Weight));
        }

        if (changed.Count > 0)
        {
            _changed.Beat();
        }
    }

    private ValueTask<T> AskAsync<T>(
        Did viewpoint, Func<TrustGraph, T> ask, CancellationToken stop) => WhenAsync(
        () =>
        {
            _graph?.Look(viewpoint);
            return _graph is { IsStale: false } ? (true, ask(_graph)) : (false, default(T)!);
        },
        stop);

    /// <summary>Returns what is found, once it is there; looks after each page.</summary>
    private async ValueTask<T> WhenAsync<T>(
        Func<(bool IsThere, T Found)> look, CancellationToken stop)
    {
        while (true)
        {
            var shown = _shown.Next;
            lock (_gate)
            {
                if (look() is (true, var found))
                {
                    return found;
                }
            }

            if (Volatile.Read(ref _isStopped))
            {
                throw CallErrors.Stopped;
            }

            _asked.Beat();
            await shown.WaitAsync(stop).ConfigureAwait(false);
        }
    }
}
