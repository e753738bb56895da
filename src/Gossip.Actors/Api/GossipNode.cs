using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Gossip.Actors.Features;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors;

/// <summary>A Gossip node in this process: joins topics, publishes and reads entries.</summary>
public sealed partial class GossipNode : IAsyncDisposable
{
    /// <summary>
    /// Name of the meter whose instruments report the node's state, for any collector of
    /// System.Diagnostics.Metrics. Its tag <c>gossip.did</c> identifies the node.
    /// </summary>
    public const string MeterName = "Gossip.Actors";

    /// <summary>
    /// Name of the <see cref="System.Diagnostics.ActivitySource"/> of publishes, and of entries
    /// that topic actors handle.
    /// </summary>
    public const string TraceSourceName = "Gossip.Actors";

    /// <summary>Category of all log messages of a node.</summary>
    private const string LogName = "Gossip";

    private readonly NodeCore _node;
    private readonly NodeFeatures _features;

    private GossipNode(NodeCore node)
    {
        _node = node;
        _features = new(this, node);
    }

    /// <summary>
    /// Actor system of the node's actors: an application's, or one that ends with the node. You may
    /// run actors in it. In the node's own, cluster members can reach them; other peers never can.
    /// </summary>
    public ActorSystem System => _node.Frame.System;

    /// <summary>Consumer groups, which share a topic's messages among several nodes.</summary>
    public ConsumerGroups Groups => _features.ConsumerGroups;

    /// <summary>The parent of the node's actors.</summary>
    internal IActorRef Supervisor => _node.Actors.Supervisor;

    internal GossipOptions Options => _node.Context.Options;

    internal StoreFeatures StoreFeatures => _node.StoreAccess.Features;

    internal HandlerTimeLimits HandlerTimeLimits => _node.HandlerTimeLimits;

    /// <inheritdoc cref="NodeFeatures.Seats"/>
    internal SeatUpkeep? Seats => _features.Seats;

    /// <inheritdoc cref="NodeFeatures.Viewer"/>
    internal DatabaseViewer? Viewer => _features.Viewer;

    /// <inheritdoc cref="OutgoingPipeline.Order"/>
    internal KeyOrder? KeyOrder => _node.Messaging.Outgoing.Order;

    internal TimeProvider Time => _node.Context.Time;

    internal NodeLifecycle Lifecycle => _node.Lifecycle;

    /// <summary>Identity of this node.</summary>
    public Did Did => _node.Context.Self.Did;

    /// <summary>Address at which peers can dial this node; null when it does not listen.</summary>
    public string? Address =>
        _node.Context.Self.ListenAddress.Length > 0 ? _node.Context.Self.ListenAddress : null;

    /// <summary>Description of the store that holds the entries.</summary>
    internal string StoreDescription => _node.StoreAccess.Store.Description;

    /// <summary>
    /// Says which file of the data directory was removed or replaced while the node ran, so that
    /// writes are refused; null when all are in place. It can also be read after the node stops.
    /// </summary>
    internal string? FileFault => _node.Frame.Files.Fault;

    /// <exception cref="GossipException">
    /// options-invalid, directory-…, key-…, store-…, address-…: with what to do.
    /// </exception>
    public static Task<GossipNode> StartAsync(
        GossipOptions options, ILoggerFactory logs, TimeProvider time,
        CancellationToken stop = default) =>
        StartAsync(options, new GossipDependencies(), logs, time, stop);

    /// <summary>Starts a node with your own store, transport or keys.</summary>
    public static async Task<GossipNode> StartAsync(
        GossipOptions options,
        GossipDependencies parts,
        ILoggerFactory logs,
        TimeProvider time,
        CancellationToken stop = default)
    {
        parts = parts with { StartLogger = logs.CreateLogger(LogName) };
        var setup = await GossipSetup.PrepareAsync(options, parts, isOwn: true, time, stop)
            .ConfigureAwait(false);
        ActorSystem? system = null;
        try
        {
            system = NodeSystem.Start(setup, parts.StartLogger);
            return await StartAsync(system, logs, stop).ConfigureAwait(false);
        }
        catch (Exception)
        {
            await (system?.Terminate() ?? Task.CompletedTask).ConfigureAwait(false);
            await setup.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Starts a node in an application's actor system, beside its actors, remoting and cluster. It
    /// stops when the system does, or before.
    /// </summary>
    /// <exception cref="GossipException">
    /// system-unfit: it was not started with a <see cref="GossipSetup"/>; store-….
    /// </exception>
    public static async Task<GossipNode> StartAsync(
        ActorSystem system, ILoggerFactory logs, CancellationToken stop = default)
    {
        var setup = GossipSetup.Take(system);
        try
        {
            var tcp = setup.Resources.Transport as TcpTransport;
            await (tcp?.Ready ?? Task.CompletedTask).ConfigureAwait(false);
            await setup.Parts.StartGate.WaitAsync(stop).ConfigureAwait(false);
            var node = await NodeCore
                .StartAsync(system, logs.CreateLogger(LogName), core => new GossipNode(core), stop)
                .ConfigureAwait(false);
            setup.Complete(node);
            return node;
        }
        catch (Exception e)
        {
            setup.Fail(e);
            throw;
        }
    }

    /// <summary>
    /// Joins a topic, which this node then carries, also after a restart. A public topic is given
    /// by its name, one with an owner by the owner's reference (<see cref="TopicRef.Parse"/>). True
    /// when it is new here.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-ambiguous: the name is the label of an owned topic here (see
    /// <see cref="JoinPublicAsync"/>); store-named: another topic has this name here; store-….
    /// </exception>
    public Task<bool> JoinAsync(TopicRef topic, CancellationToken stop = default) =>
        WaitUntilStoredAsync(JoinForUseAsync(topic, stop), topic, stop);

    /// <summary>
    /// Joins a public topic even if its name is the label of an owned topic on this node. The name
    /// then means the public topic, and the node logs a warning.
    /// </summary>
    /// <exception cref="FormatException">The name has an owner.</exception>
    /// <exception cref="GossipException">store-….</exception>
    public Task<bool> JoinPublicAsync(TopicName topic, CancellationToken stop = default)
    {
        var joined = TopicRef.Public(topic);
        return WaitUntilStoredAsync(
            _node.Administration.Topics.JoinAsync(joined, null, stop).AbandonOn(stop), joined,
            stop);
    }

    /// <summary>
    /// Returns a warning for users if this is the name of a public topic on this node and also the
    /// label of an owned one; otherwise null.
    /// </summary>
    internal string? AmbiguityOf(TopicName topic) => _node.Topics.WarningFor(topic);

    /// <summary>Returns the joined topic with this name.</summary>
    /// <exception cref="GossipException">topic-unknown: with what to do.</exception>
    internal TopicRef GetTopic(TopicName topic) => new(IdOf(topic), topic);

    /// <summary>The carried topic with this name; null when there is none.</summary>
    internal TopicRef? Find(TopicName topic) => _node.Topics.Find(topic);

    /// <summary>Commands for topics with an owner: create, invite, revoke.</summary>
    public TopicPolicies Policies => new(_node.Administration.Topics);

    /// <summary>
    /// Runs a topic actor under a name that is unique in its topic; joins the topic if it is not
    /// carried yet. Attach the actor again after each start of the node: its state is restored.
    /// Stopping it (<see cref="PoisonPill"/>) detaches it.
    /// </summary>
    /// <returns>
    /// Reference to the actor that stays valid through its restarts. While the actor is parked,
    /// messages are answered with a <see cref="GossipException"/>, actor-parked.
    /// </returns>
    /// <exception cref="GossipException">
    /// actor-name, actor-exists, topic-in-memory, store-…, stopped.
    /// </exception>
    public Task<IActorRef> AttachAsync(
        TopicName topic, string name, Func<TopicActor> create, CancellationToken stop = default) =>
        JoinAndAttachAsync(new(topic, name, create), stop);

    internal async Task<IActorRef> JoinAndAttachAsync(
        TopicActorRegistration actor, CancellationToken stop)
    {
        DurableFeature.TopicActors.ThrowIfInMemory(actor.Topic.Value);
        Replayed.Add(actor.Topic.Value);
        await JoinByNameAsync(actor.Topic, stop).ConfigureAwait(false);
        return await _features.TopicActors.AttachAsync(actor, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Runs a topic actor, and joins its topic if necessary. Attach the actor again after each
    /// start of the node: its state is restored. A <see cref="PoisonPill"/> detaches it.
    /// </summary>
    /// <param name="topic">The topic that the actor reads.</param>
    /// <param name="name">The name under which its state is stored; unique in the topic.</param>
    /// <param name="create">Creates an instance, also for each restart.</param>
    /// <param name="options">Its failure policy and other options.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A reference to the actor that stays valid through its restarts.</returns>
    /// <exception cref="GossipException">
    /// actor-name, actor-exists, options-invalid, topic-in-memory, topic-unknown, store-…,
    /// stopped.
    /// </exception>
    [OverloadResolutionPriority(-1)]
    public Task<IActorRef> AttachAsync(
        string topic, string name, Func<TopicActor> create, TopicActorOptions? options = null,
        CancellationToken cancellationToken = default) =>
        UseAndAttachAsync(topic, name, create, options ?? new(), traits: "", cancellationToken);

    internal async Task<IActorRef> UseAndAttachAsync(
        string topic, string name, Func<TopicActor> create, TopicActorOptions options,
        string traits, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(create);
        DurableFeature.TopicActors.ThrowIfInMemory(topic);
        Replayed.Add(topic);
        var joined = await UseAsync(topic, stop).ConfigureAwait(false);
        return await _features.TopicActors
            .AttachAsync(new(joined, name, create) { Options = options, Traits = traits }, stop)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until a topic actor of this node has handled or skipped a message, so that its answers
    /// include that message. The receipt can come from any node.
    /// </summary>
    /// <param name="name">The name of an actor that reads the receipt's topic.</param>
    /// <param name="receipt">The result of the publish.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no other limit.</param>
    /// <exception cref="GossipException">actor-unknown, actor-parked, store-…, stopped.</exception>
    public Task WaitForActorAsync(
        string name, PublishReceipt receipt, CancellationToken cancellationToken = default) =>
        _features.TopicActors.WaitAsync(name, receipt, cancellationToken);

    /// <summary>
    /// Logs a warning for each topic actor that stored something in an earlier run and has not been
    /// attached in this one, for example because it was renamed. The node does this by itself a
    /// minute after its start; call this method to do it as soon as all actors are attached.
    /// </summary>
    internal void ReportAbsentActors() => _features.TopicActors.Stored.ReportAbsent();

    /// <summary>The topic actors that run here, by topic and name.</summary>
    public ImmutableArray<TopicActorStatus> Actors() => _features.TopicActors.All;

    /// <summary>
    /// Resumes a parked topic actor, which tries its entry again or skips it for good. A
    /// <see cref="TopicActor{T}"/> skips only the message that failed; see
    /// <see cref="TopicActorStatus.MessagesToSkip"/>.
    /// </summary>
    /// <exception cref="GossipException">
    /// actor-unknown, actor-not-parked, actor-nothing-to-skip, store-….
    /// </exception>
    public Task ResumeActorAsync(
        TopicName topic, string name, bool skip, CancellationToken stop = default) =>
        _features.TopicActors.ResumeAsync(topic, name, skip, stop);

    /// <summary>
    /// Returns this node's events from the first read on: entries created and received, peers added
    /// and removed, exchanges, closed logs, partitions. A watcher that is too slow misses events
    /// and is told how many. Ends when the node stops.
    /// </summary>
    public IAsyncEnumerable<NodeEvent> WatchAsync(CancellationToken stop = default) =>
        _node.Outputs.Events.WatchAsync(stop);

    /// <summary>An entry by its id; null when this node does not hold it.</summary>
    internal Task<Entry?> FindAsync(EntryId id, CancellationToken stop = default) =>
        _node.StoreAccess.AskAsync(store => store.FindAsync(id, stop));

    /// <summary>
    /// Runs an anti-entropy round with one peer, or with all, now. Empty when no peer is connected.
    /// </summary>
    /// <exception cref="GossipException">peer-unknown, stopped.</exception>
    public Task<ImmutableArray<SyncResult>> SyncAsync(
        Did? peer, CancellationToken stop = default) =>
        SyncAsync(peer, method: null, stop);

    /// <summary>
    /// Runs an anti-entropy round now. The method is one of
    /// <see cref="GossipAntiEntropyOptions.MethodNames"/>; null: as the options say.
    /// </summary>
    /// <exception cref="GossipException">method-unknown, peer-unknown, stopped.</exception>
    public async Task<ImmutableArray<SyncResult>> SyncAsync(
        Did? peer, string? method, CancellationToken stop = default)
    {
        if (method is not null && !GossipAntiEntropyOptions.MethodNames.Contains(method))
        {
            throw new GossipException(
                "method-unknown",
                $"'{method}' is not an anti-entropy method. Use one of "
                + $"{string.Join(", ", GossipAntiEntropyOptions.MethodNames)}.");
        }

        var results = await _node.Frame.Calls.SyncAsync(peer, method, stop).ConfigureAwait(false);
        return peer is not null && results.IsEmpty
            ? throw new GossipException(
                "peer-unknown", $"{peer} is not connected, or shares no topic with this node.")
            : results;
    }

    /// <summary>The topics this node carries, by name.</summary>
    public async Task<ImmutableArray<TopicStatus>> TopicsAsync(CancellationToken stop = default)
    {
        var topics = ImmutableArray.CreateBuilder<TopicStatus>();
        foreach (var (id, name) in _node.Topics.All.ToArray())
        {
            topics.Add(await _node.Status.Topics.ReadAsync(id, name, stop).ConfigureAwait(false));
        }

        return topics.DrainToImmutable();
    }

    internal TopicStatusReader TopicStatusReader => _node.Status.Topics;

    /// <summary>Updates the metrics of the topics from the store.</summary>
    internal Task MeasureTopicsAsync() => _features.Metrics.Meter!.Topics.RefreshAsync();

    /// <summary>
    /// How a topic's entries travel between this node and each peer that carries it; up to a second
    /// old.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, stopped.</exception>
    internal Task<ImmutableArray<LaneView>> LanesAsync(
        TopicName topic, CancellationToken stop = default) =>
        _node.Status.Lanes.OfAsync(IdOf(topic)).WaitAsync(stop);

    /// <summary>Every closed log of every topic: forked, ended, rotated or revoked.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    internal async Task<ImmutableArray<ClosedLog>> ClosedLogsAsync(CancellationToken stop = default)
    {
        var closed = ImmutableArray.CreateBuilder<ClosedLog>();
        foreach (var (id, name) in _node.Topics.All)
        {
            var shown = _node.Outputs.Status.Latest<StatusView.Delivery>(id);
            IEnumerable<(LogId Log, long Slot, ClosureProof? Proof)> ends =
            [
                .. (shown?.Closures ?? []).Select(c => (c.Log, c.Slot, c.Proof)),
                .. (shown?.Revoked ?? []).Select(dot => (dot.Log, dot.Seq, (ClosureProof?)null)),
            ];
            foreach (var (log, slot, proof) in ends)
            {
                var slots = new SeqRange(slot, Dot.SeqMax);
                var disputed = await _node.StoreAccess
                    .AskAsync(store => store.CountAsync(id, log, slots, stop))
                    .ConfigureAwait(false);
                closed.Add(new(name, log, slot, proof, disputed));
            }
        }

        return closed.DrainToImmutable();
    }

    public NodeStatus Status() => _node.Status.Node.Read();

    /// <summary>
    /// Lists why the node is not ready, as text for people: a publish would fail, or its first
    /// catch-up has not ended. Empty when it is ready. Writes to the store to test it.
    /// </summary>
    internal Task<ImmutableArray<string>> CheckAsync(CancellationToken stop = default) =>
        _node.Status.Readiness.CheckAsync(stop);

    /// <summary>The actors that run the node's state machines and jobs, by path.</summary>
    internal ImmutableArray<ActorStatus> ActorTree() =>
    [
        .. _node.Frame.Machines.All.Concat(Jobs.All.Select(job => job.Status).OfType<ActorStatus>())
            .OrderBy(actor => actor.Path, StringComparer.Ordinal),
    ];

    /// <summary>Current use of every limit, and how often each was reached.</summary>
    internal ImmutableArray<LimitStatus> Limits() => _node.Status.Limits.All;

    /// <summary>
    /// Begins to stop, for a host that answers its own callers first: refuses new publishes, and
    /// ends waits for peers with the acknowledgements so far. All else runs until
    /// <see cref="DisposeAsync"/>.
    /// </summary>
    internal void BeginStop()
    {
        _node.Messaging.Publisher.Close();
        _node.Outputs.ReplicationAcks.Stop();
    }

    /// <summary>Finishes commits and acknowledgements, then closes all sessions.</summary>
    public ValueTask DisposeAsync() => _node.DisposeAsync();

    internal TopicName NameOf(TopicId topic) => _node.Topics.NameOf(topic);

    /// <inheritdoc cref="CarriedTopics.MakeReadable"/>
    internal string MakeReadable(string text) => _node.Topics.MakeReadable(text);

    internal TopicId IdOf(TopicName topic) => _node.Topics.IdOf(topic);

    private async Task<bool> JoinForUseAsync(TopicRef topic, CancellationToken stop) =>
        _node.Topics.IsOnlyLabel(topic.Name)
            ? throw new GossipException("topic-ambiguous", _node.Topics.Labels.Advice(topic.Name))
            : await _node.Administration.Topics.JoinAsync(topic, null, stop).AbandonOn(stop)
                .ConfigureAwait(false);

    /// <summary>Unlike a first use, an explicit join promises that a restart remembers it.
    /// </summary>
    private async Task<bool> WaitUntilStoredAsync(
        Task<bool> join, TopicRef topic, CancellationToken stop)
    {
        var isNew = await join.ConfigureAwait(false);
        if (topic.Name.IsInMemory)
        {
            await _node.StoreAccess.DoAsync(_ => DeferredJoins.FinishAsync(topic.Id, stop))
                .ConfigureAwait(false);
        }

        return isNew;
    }
}
