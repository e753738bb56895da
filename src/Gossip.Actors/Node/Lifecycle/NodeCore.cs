using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// A node without any feature: it joins topics, publishes, replicates and reads. Each part builds
/// itself, and registers its steps, jobs and problems with the frame. Within a stage, the parts
/// start in the order in which they were built, and stop in the reverse order: see
/// docs/internals/lifecycle.md.
/// </summary>
internal sealed class NodeCore
{
    private readonly IReadOnlyList<ITopicPreparation> _preparations;

    private NodeCore(ActorSystem system, GossipSetup setup, ILogger logger)
    {
        Setup = setup;
        var (resources, given) = (setup.Resources, setup.Parts);
        var plan = AkkaShutdown.PlanFor(setup, system);

        // The frame.
        Lifecycle = new(plan, setup.Stages, setup.Clock.Time, logger);
        var akka = new NodeSystem(system, setup, Lifecycle);
        var frame = Frame = new(Lifecycle, new(
            system, setup.Self, setup.Options, setup.Clock, logger, resources.Store,
            resources.Files, setup.Connections, given.DecorateJob,
            () => Messaging!.Publisher.IsStopping));
        var damaged = new DamagedEntries(logger);
        ResourceSteps.AddTo(frame, setup, damaged);
        HandlerTimeLimits = new(frame.Node, plan, given.FindHostTime(system));
        _preparations = frame.Roles.Of<ITopicPreparation>();

        // Peers, and whether the topics have caught up with them.
        var known = new KnownPeersFile(setup.Options.DataDirectory);
        Peers = new(
            Context, StoreAccess, Outputs.Calls, frame.Facts, Outputs.PeerHistory, Outputs.Status,
            frame.Router, Topics, frame.Dialer, akka.Remove);
        var expected = ExpectedPeers = new(
            Context, Peers, frame.Facts, Outputs.PeerHistory, known, given.PeerSources.Count > 0,
            given.IsSecretNew);
        PeerSteps.AddTo(
            frame, Peers, expected, known, given.PeerSources,
            resolvesNames: given.Transport is null, given.IsSecretNew);
        akka.AddCluster(frame, Peers);
        Conditions = TopicConditions.Build(frame, expected);
        Tracer = new(
            Context, StoreAccess, Outputs.Faults, Outputs.History, Outputs.Purges, frame.Calls,
            frame.Router, frame.Effects.Reports, frame.Connections);
        Copies = new(Context, frame.Facts, Topics, Tracer, frame.Calls);

        // Publishing, reading and joining.
        var missingAcks = new MissingAcksReport(frame.Outputs.Status);
        Messaging = new(frame, given.Messages, expected, Conditions, missingAcks.Explain);
        Administration = new(
            frame, Conditions, Messaging.Publisher, resources.Signer, resources.PendingKey,
            StartTopicAsync);
        Gates = ActionGates.Build(frame, Conditions);
        Status = new(
            frame, resources.Listener, resources.DialingTransport, () => akka.IsMember, Messaging,
            Conditions, Administration.KeyRotation, damaged);

        // The supervisor.
        var consumers = frame.Roles.Of<ITopicConsumer>();
        Actors = new(system, frame.Machines, new()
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
            KnownPeers = known,
            Queries = Tracer,
            Damaged = damaged,
            Rollbacks = frame.Rollbacks,
            Replays = new(Context, StoreAccess, frame.Watermarks, frame.Replayed, consumers),
            Offers = Administration.Topics,
            Consumers = consumers,
            FeatureMachines = frame.Roles.Of<IFeatureMachine>(),
        });
    }

    public GossipSetup Setup { get; }

    public NodeLifecycle Lifecycle { get; }

    public NodeFrame Frame { get; }

    public HandlerTimeLimits HandlerTimeLimits { get; }

    public PeerAdministration Peers { get; }

    public PeerExpectations ExpectedPeers { get; }

    public TopicConditions Conditions { get; }

    public MessagePipelines Messaging { get; }

    public NodeAdministration Administration { get; }

    public ActionGates Gates { get; }

    public EntryTracer Tracer { get; }

    public PeerCopies Copies { get; }

    public StatusReaders Status { get; }

    public NodeActors Actors { get; }

    public NodeContext Context => Frame.Node;

    public StoreAccess StoreAccess => Frame.Storage;

    public NodeOutputs Outputs => Frame.Outputs;

    public CarriedTopics Topics => Frame.Topics;

    /// <summary>Builds and starts a node. After a failure, it stops what has been started.
    /// </summary>
    /// <param name="system">An actor system whose setup has been taken.</param>
    /// <param name="logger">The node's logger.</param>
    /// <param name="extend">Builds the features.</param>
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
                try
                {
                    node = extend(core);
                }
                finally
                {
                    // One of them stops the supervisor, which runs already.
                    core.AddLastSteps();
                }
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

    /// <summary>
    /// These follow the steps of the features. So the topics start when the features are ready for
    /// them, and the evacuation and the sessions end before the features save their state.
    /// </summary>
    private void AddLastSteps()
    {
        Evacuation.AddTo(
            Frame, Setup.StoreLifetime, Messaging.Publisher, Tracer, Copies, ExpectedPeers);
        Lifecycle.OnStart(StartStage.Topics, StartStoredTopicsAsync);
        Actors.AddTo(Lifecycle);
        var holders = Outputs.Holds.Holders =
            new(Context, StoreAccess.Store, Topics, Frame.Roles.Of<IHolderSource>());
        Lifecycle.OnStart(StartStage.CatchUp, holders.Start);
        Frame.Roles.Complete();
    }

    private async Task StartTopicAsync(TopicRef topic, TopicOrigin origin)
    {
        if (origin != TopicOrigin.Stored)
        {
            Frame.Rollbacks.NoteJoin(topic.Id);
        }

        foreach (var feature in _preparations)
        {
            feature.OnStarting(topic);
        }

        await Conditions.AddAsync(topic, origin, () => Actors.StartTopicAsync(topic.Id))
            .ConfigureAwait(false);
        foreach (var feature in _preparations.Reverse())
        {
            await feature.OnStartedAsync(topic).ConfigureAwait(false);
        }

        Frame.Facts.TopicStarts[topic.Id] =
            (Context.Now.Elapsed, Frame.Facts.DeliveryOf(topic.Id)?.Clock);
    }

    private async Task StartStoredTopicsAsync(CancellationToken stop)
    {
        var stored = await StoreAccess.Store.TopicsAsync(stop).ConfigureAwait(false);
        Frame.Rollbacks.AddStored(ExpectedPeers.IsStandalone ? [] : stored);
        await Messaging.KeyRecovery
            .BeginAsync(Setup.Resources.HasNewKey, stored.IsEmpty, Context.Stopping)
            .ConfigureAwait(false);
        var own = _preparations.SelectMany(feature => feature.OwnTopics);
        await Administration.Topics.CarryAllAsync(stored, own, stop).ConfigureAwait(false);
    }
}
