using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The list of a node's parts, from the lowest layer up. Each part builds itself, and registers its
/// steps, jobs and problems with the frame. Within a stage, the parts start in the order of this
/// list, and stop in the reverse order: see docs/internals/lifecycle.md.
/// </summary>
internal sealed class NodeCore
{
    private readonly SeatCatchUp? _seatCatchUp;
    private readonly SeatImport? _import;

    private NodeCore(ActorSystem system, GossipSetup setup, ILogger logger)
    {
        Setup = setup;
        var (resources, given) = (setup.Resources, setup.Parts);
        var (plan, lease) = (AkkaShutdown.PlanFor(setup, system), resources.Lease);

        // The frame.
        Lifecycle = new(plan, setup.Stages, setup.Clock.Time, logger);
        var akka = new NodeSystem(system, setup, Lifecycle);
        var frame = Frame = new(Lifecycle, new(
            system, setup.Self, setup.Options, setup.Clock, logger, resources.Store,
            resources.Files, setup.Connections, given.DecorateJob, RefusesPublishes));
        var damaged = new DamagedEntries(logger);
        ResourceSteps.AddTo(frame, setup, damaged);
        HandlerTimeLimits = new(frame.Node, plan, given.FindHostTime(system));

        // Peers, and whether the topics have caught up with them.
        Peers = new(
            frame, given.PeerSources, resolvesNames: given.Transport is null, given.IsSecretNew,
            akka.Remove);
        var (peers, expected) = (Peers.Administration, Peers.Expectations);
        akka.AddCluster(frame, peers);
        Conditions =
            TopicConditions.Build(frame, expected, () => peers.Discovered, () => ListActors());
        _seatCatchUp = lease is null ? null : SeatCatchUp.Build(frame, lease, Conditions);

        // Publishing, reading and joining.
        var missingAcks = new MissingAcksReport(frame.Outputs.Status);
        Messaging = new(
            frame, given.Messages, expected, Conditions, _seatCatchUp, missingAcks.Explain);
        var publisher = Messaging.Publisher;
        Administration = new(
            frame, Conditions, publisher, resources.Signer, resources.PendingKey,
            lease is null ? null : SeatLease.ThrowIfOwned, StartTopicAsync);
        var topics = Administration.Topics;
        Gates = ActionGates.Build(frame, Conditions, _seatCatchUp, AwaitsCopies);

        // The features.
        TopicActors = TopicActors.Build(frame, Messaging, topics, Conditions);
        Latest = LatestTopics.Build(frame, Conditions, Gates, publisher, TopicActors.AreIn);
        MemberTopics.AddTo(frame, topics, Latest);
        Withdrawals = NodeWithdrawals.Build(
            frame, Messaging, topic => Latest.Find(topic)?.Compactor.Options.KeepDeletions);
        Trust = TrustService.Build(frame, publisher, topics, given.Trust);
        Tracing = new(frame, peers, TopicActors);
        var copies = new PeerCopies(Context, frame.Facts, Topics, Tracing.Tracer, frame.Calls);
        Viewer = resources.Store is ViewerStore viewed ? new(viewed, frame.Facts) : null;
        Groups = GroupParts.Build(
            frame, Messaging, topics, Conditions, expected, (IPeerFloors?)Viewer ?? copies,
            _seatCatchUp);
        Backlogs = new(StoreAccess, frame.Watermarks, frame.Facts, Context.Time);
        Fleet = new(frame, Administration, Latest, Backlogs);
        Removal = new(frame, topics, publisher, TopicActors, Groups, copies, Latest, Withdrawals);
        _import = lease is null ? null : SeatImport.Build(frame, lease, _seatCatchUp!);
        Seats = lease is null ? null : SeatUpkeep.Build(
            frame, lease, resources.SeatTransport, _seatCatchUp!, peers, topics, Removal.Leaving,
            Latest, Groups.Directory);
        Viewer?.AddTo(frame, publisher, topics, Removal.Leaving, Groups, resources.Signer);

        // What covers all features. The handover and the sessions end before the groups' steps.
        HolderParts.AddTo(frame, Groups, TopicActors, Fleet.Roster);
        Status = new(
            frame, resources.Listener, resources.DialingTransport, () => akka.IsMember, Messaging,
            Conditions, Administration.KeyRotation, damaged, TopicActors, Latest, Trust,
            Fleet.Unsent);
        if (lease is not null)
        {
            StrandedMessages.AddTo(frame, lease.Registry);
        }

        ShutdownHandover.AddTo(
            frame, setup.StoreLifetime, publisher, Tracing.Tracer, copies, expected, Groups);
        Lifecycle.OnStart(StartStage.Topics, StartStoredTopicsAsync);
        var parts = new ActorParts
        {
            Node = Context,
            Jobs = frame.Jobs,
            Effects = frame.Effects,
            Outputs = Outputs,
            Topics = Topics,
            Store = StoreAccess.Store,
            Signer = resources.Signer,
            Connections = frame.Connections,
            Dialer = frame.Dialer,
            KnownPeers = Peers.Known,
            Queries = Tracing.Tracer,
            Trust = Trust,
            Damaged = damaged,
            Groups = Groups,
            Rollbacks = frame.Rollbacks,
            Replays = new(
                Context, StoreAccess, frame.Watermarks, frame.Replayed, TopicActors.AreIn),
            Discovered = () => peers.Discovered,
            JoinOffered = topics.JoinOfferedAsync,
            BeforeTrim = TopicActors.SaveAsync,
            ActorPosition = TopicActors.LowestPositionIn,
        };
        Actors = new(system, Lifecycle, frame.Machines, parts);
    }

    public GossipSetup Setup { get; }

    public NodeLifecycle Lifecycle { get; }

    public NodeFrame Frame { get; }

    public HandlerTimeLimits HandlerTimeLimits { get; }

    public PeerParts Peers { get; }

    public TopicConditions Conditions { get; }

    public MessagingParts Messaging { get; }

    public AdministrationParts Administration { get; }

    public ActionGates Gates { get; }

    public TopicActors TopicActors { get; }

    public LatestTopics Latest { get; }

    public NodeWithdrawals Withdrawals { get; }

    public TrustService Trust { get; }

    public TracingParts Tracing { get; }

    public GroupParts Groups { get; }

    public BacklogCounter Backlogs { get; }

    public FleetParts Fleet { get; }

    public RemovalParts Removal { get; }

    /// <summary>Null unless the node runs in a seat of a shared database.</summary>
    public SeatUpkeep? Seats { get; }

    /// <summary>Null unless the node only shows a shared database.</summary>
    public DatabaseViewer? Viewer { get; }

    public StatusParts Status { get; }

    public NodeActors Actors { get; }

    public NodeContext Context => Frame.Node;

    public StoreAccess StoreAccess => Frame.Storage;

    public NodeOutputs Outputs => Frame.Outputs;

    public CarriedTopics Topics => Frame.Topics;

    /// <summary>Builds and starts a node. After a failure, it stops what has been started.
    /// </summary>
    /// <param name="system">An actor system whose setup has been taken.</param>
    /// <param name="logger">The node's logger.</param>
    /// <param name="extend">Builds further parts, which can register steps too.</param>
    /// <param name="stop">Cancels the start.</param>
    public static async Task<T> StartAsync<T>(
        ActorSystem system, ILogger logger, Func<NodeCore, T> extend, CancellationToken stop)
    {
        var setup = GossipSetup.Get(system);
        NodeCore? core = null;
        try
        {
            T node;
            using (setup.Stages.Begin(StartStage.Build))
            {
                core = new(system, setup, logger);
                node = extend(core);
                core.Frame.Roles.Complete();
            }

            await core.Lifecycle.StartAsync(stop).ConfigureAwait(false);
            if (!setup.IsOwn)
            {
                AkkaShutdown.Include(system, core.Lifecycle);
            }

            return node;
        }
        catch (Exception e)
        {
            // A failure of the stop is logged, and must not hide that of the start.
            var ended = core?.Lifecycle.StopAsync() ?? setup.DisposeAsync().AsTask();
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (e is StoreException)
            {
                throw CallErrors.Of(e);
            }

            throw;
        }
    }

    public ValueTask DisposeAsync() => new(Lifecycle.StopAsync());

    // Through these four methods, a part calls one that is built after it and depends on it.
    private bool RefusesPublishes() => Messaging.Publisher.IsStopping;

    private ImmutableArray<TopicActorStatus> ListActors() => TopicActors.All;

    private bool AwaitsCopies(TopicId topic) => Withdrawals.AwaitsCopies(topic);

    private async Task StartTopicAsync(TopicRef topic, TopicOrigin origin)
    {
        if (origin != TopicOrigin.Stored)
        {
            Frame.Rollbacks.NoteJoin(topic.Id);
        }

        await (_seatCatchUp?.AddAsync(topic, StartAsync) ?? StartAsync()).ConfigureAwait(false);
        Frame.Facts.TopicStarts[topic.Id] =
            (Context.Now.Elapsed, Frame.Facts.DeliveryOf(topic.Id)?.Clock);
        Trust.Notice(topic.Name);

        async Task StartAsync()
        {
            await Conditions.AddAsync(topic, origin, () => Actors.StartTopicAsync(topic.Id))
                .ConfigureAwait(false);
            await (_import?.PrepareAsync(topic) ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    private async Task StartStoredTopicsAsync(CancellationToken stop)
    {
        var stored = await StoreAccess.Store.TopicsAsync(stop).ConfigureAwait(false);
        Frame.Rollbacks.AddStored(Peers.Expectations.IsStandalone ? [] : stored);
        await Messaging.KeyRecovery
            .BeginAsync(Setup.Resources.HasNewKey, stored.IsEmpty, Context.Stopping)
            .ConfigureAwait(false);
        await Administration.Topics.CarryAllAsync(stored, Trust.Topics, stop).ConfigureAwait(false);
    }
}
