using Gossip.Actors.Features.Trust.Rules;
using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust;

/// <summary>
/// Publishes this node's attestations, and answers trust questions. Its background work runs in
/// the jobs <c>trust-graph</c> and <c>trust-gates</c>.
/// </summary>
internal sealed class TrustService(
    NodeContext node, StoreAccess storage, EventStreams events, NodeFacts facts,
    NodeReadModel readModel, DeliveryWatermarks watermarks, CarriedTopics carried,
    Publisher publisher, TopicAdministration administration, ITrustSource? own)
    : ITopicPreparation, IStatusSource
{
    private static readonly TopicId Id = TopicId.OfPublic(SystemTopic.Trust);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _attesting = new(1);
    private readonly TaskCompletionSource<TrustGraphReader> _joined =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TrustGraphReader? _feed;

    /// <summary>Slot of the last attestation since the start; 0 before it.</summary>
    private long _last;

    private volatile Task _life = Task.CompletedTask;
    private volatile Task _gates = Task.CompletedTask;

    public IEnumerable<TopicRef> OwnTopics => Mode == TrustMode.On ? [SystemTopic.Trust] : [];

    /// <summary>The application's source of scores, or the trust graph.</summary>
    /// <exception cref="GossipException">trust-off, trust-not-carried.</exception>
    public ITrustSource Source => own ?? Feed;

    public IEnumerable<KeyValuePair<string, long>> Counters => _feed is null ? [] : _feed.Counters;

    public Job GraphJob =>
        Describe("trust-graph", "The node cannot read attestations", ReadGraphAsync);

    private Job GatesJob => Describe(
        "trust-gates", "The node cannot manage the invitations of trust-gated topics",
        KeepGatesAsync);

    private TrustMode Mode => node.Options.Trust.Enabled;

    private TrustGraphReader Feed
    {
        get
        {
            ThrowIfOff();
            return _feed ?? throw new GossipException(
                "trust-not-carried",
                $"This node has no trust data because it has not joined '{SystemTopic.Trust}'. Run "
                + $"gossip topics join {SystemTopic.Trust}, or set trust.enabled = true.");
        }
    }

    /// <summary>Starts the trust graph when the topic of attestations is joined.</summary>
    public Task OnStartedAsync(TopicRef topic)
    {
        if (topic.Name == SystemTopic.Trust && Mode != TrustMode.Off)
        {
            var feed = new TrustGraphReader(node, storage, events, readModel, watermarks, Id);
            if (Interlocked.CompareExchange(ref _feed, feed, null) is null)
            {
                _joined.SetResult(feed);
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Publishes an attestation, unless it is unchanged. It counts in this node's scores when the
    /// task completes.
    /// </summary>
    /// <exception cref="GossipException">
    /// attestation-of-self, attestation-note, attestation-unknown, trust-off, store-…, stopped.
    /// </exception>
    public async Task<TrustEdge> SayAsync(
        Did subject, TrustWeight weight, string note, CancellationToken stop)
    {
        ThrowIfOff();
        Check(subject, note);
        await _attesting.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            await administration.JoinAsync(SystemTopic.Trust, null, stop).ConfigureAwait(false);
            var feed = Feed;
            var before = await feed.OwnAsync(subject, stop).ConfigureAwait(false);
            if (before is null && weight.IsWithdrawn)
            {
                throw new GossipException(
                    "attestation-unknown",
                    $"This node has no attestation of {subject} to remove. To list its "
                    + "attestations, run gossip trust show --wide.");
            }

            return before?.Weight == weight && before.Note == note
                ? before
                : await PublishAsync(feed, new(subject, weight, note), stop).ConfigureAwait(false);
        }
        finally
        {
            _attesting.Release();
        }
    }

    public static TrustService Add(
        NodeFrame frame, Publisher publisher, TopicAdministration topics, ITrustSource? own)
    {
        var trust = new TrustService(
            frame.Node, frame.Storage, frame.Outputs.Events, frame.Facts, frame.Outputs.Status,
            frame.Watermarks, frame.Topics, publisher, topics, own);
        frame.Roles.Add<ITopicPreparation>(trust);
        frame.Roles.Add<IStatusSource>(trust);
        frame.Jobs.Start(trust.GraphJob);
        frame.StartJobAt(StartStage.Peers, trust.GatesJob);
        frame.Lifecycle.OnStop(StopStage.Handlers, _ => trust.StopAsync());
        return trust;
    }

    /// <summary>Reads attestations into the graph, once their topic is joined.</summary>
    private Task ReadGraphAsync(CancellationToken stop) => _life = UntilStopAsync(
        async ended =>
        {
            var feed = await _joined.Task.WaitAsync(ended).ConfigureAwait(false);
            await feed.RunAsync(ended).ConfigureAwait(false);
        },
        stop);

    /// <summary>
    /// Manages the members of trust-gated topics, once there are any and a source of trust scores
    /// is available.
    /// </summary>
    private Task KeepGatesAsync(CancellationToken stop) =>
        _gates = UntilStopAsync(RunGatesAsync, stop);

    /// <summary>Ends the background work, which must not publish while the node stops.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _gates.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _life.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _feed?.Stop();
    }

    private Job Describe(string name, string failure, Func<CancellationToken, Task> run) =>
        new(name, failure, run) { RetryDelay = node.Options.Times.ActorRetry };

    private async Task UntilStopAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, _stop.Token);
        await work(ended.Token).ConfigureAwait(false);
    }

    private async Task RunGatesAsync(CancellationToken stop)
    {
        var topics = new TrustGatedTopics(carried, facts.Policies, administration);
        for (var changes = topics.NextChange; topics.Topics.IsEmpty; changes = topics.NextChange)
        {
            await changes.WaitAsync(stop).ConfigureAwait(false);
        }

        if (own is null && Mode == TrustMode.Off)
        {
            node.Logger.GateStuck(topics.Topics[0].Name.Value, "trust.enabled is false");
            return;
        }

        if (own is null)
        {
            await administration.JoinAsync(SystemTopic.Trust, null, stop).ConfigureAwait(false);
        }

        await new TrustGateWorker(Source, topics, node.Options.Times, node.Time, node.Logger)
            .RunAsync(stop).ConfigureAwait(false);
    }

    private async Task<TrustEdge> PublishAsync(
        TrustGraphReader feed, Attestation said, CancellationToken stop)
    {
        // What was read may be of another log with this key: a copy's, or one from before a loss.
        if ((_last > 0 ? _last : feed.OwnSeq) >= SystemTopic.TrustSeqMax - 1)
        {
            // The last slot ends this log; the next attestation begins a new one.
            await publisher.PublishAsync(Id, [], new(), stop).ConfigureAwait(false);
        }

        // One payload per entry: of several in one entry only the first counts.
        var receipts = await publisher
            .PublishAsync(Id, [new Payload(said.Encode())], new(), stop)
            .ConfigureAwait(false);
        _last = receipts[0].Dot.Seq;
        await feed.ReachAsync(receipts[0].Position, stop).ConfigureAwait(false);
        var now = await feed.OwnAsync(said.Subject, stop).ConfigureAwait(false);
        return now ?? new(
            node.Self.Did, said.Subject, said.Weight, said.Note, node.Now.UnixMilliseconds,
            receipts[0].Entry);
    }

    private void Check(Did subject, string note)
    {
        if (subject.Equals(node.Self.Did))
        {
            throw new GossipException(
                "attestation-of-self",
                "A node cannot attest to itself. Specify another node's DID.");
        }

        if (!Attestation.IsNote(note))
        {
            throw new GossipException(
                "attestation-note",
                $"A note must be valid Unicode text of at most {Attestation.NoteBytesMax} bytes in "
                + $"UTF-8. This one has {note.Length} characters.");
        }
    }

    private void ThrowIfOff()
    {
        if (Mode == TrustMode.Off)
        {
            throw new GossipException(
                "trust-off", "Trust is disabled on this node. Set trust.enabled to auto or true.");
        }
    }
}
