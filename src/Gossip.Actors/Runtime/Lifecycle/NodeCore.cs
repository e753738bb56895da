using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Storage;
using Gossip.Actors.Threading;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Builds the parts of a running node, starts them and stops them. Only <see cref="GossipNode"/>
/// uses this class; every part receives what it needs through its constructor.
/// </summary>
internal sealed class NodeCore : IVacantSeatNode
{
    private readonly GossipSetup _setup;
    private readonly NodeResources _resources;
    private readonly NodeSystem _system;
    private readonly SignalRouter _router;
    private readonly NodeActors _nodeActors;
    private readonly ConnectionTable _connectionTable;
    private readonly PeerConnections _connections;
    private readonly PublishKeyRecovery _keyRecovery;
    private readonly KnownPeersFile _knownPeers;
    private readonly PeerHistoryUpkeep _peerHistory;
    private readonly ClockUpkeep _clockUpkeep;
    private readonly FleetProblems _fleetProblems;
    private readonly ForgottenTopics _forgotten;
    private readonly DuplicateTopics _duplicates;
    private readonly SharedKeys _sharedKeys;
    private readonly UnsentMessages _unsent;
    private readonly DamagedEntries _damaged;
    private readonly ShutdownHandover _handover;
    private readonly SeatCatchUp? _seatCatchUp;
    private readonly ILogger _logger;
    private readonly TimeSpan _stopTimeout;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _stopped =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Builds the parts from the lowest layer up: see docs/internals/architecture.md.
    /// </summary>
    private NodeCore(ActorSystem system, GossipSetup setup, ILogger logger)
    {
        var options = setup.Options;
        (_setup, _logger) = (setup, logger);
        (_resources, _connections) = (setup.Resources, setup.Connections);
        _stopTimeout = setup.IsOwn
            ? options.Times.StopTimeout
            : ApplicationShutdown.Limit(options.Times.StopTimeout, system);
        HandlerTimeLimits = new HandlerTimeLimits(logger);
        HandlerTimeLimits.Add(
            "times.stop-timeout", options.Times.StopTimeout, HandlerTimeLimits.StopTimeoutDivisor);
        if (_stopTimeout < options.Times.StopTimeout)
        {
            HandlerTimeLimits.Add(
                ApplicationShutdown.TimeoutSetting, _stopTimeout,
                HandlerTimeLimits.StopTimeoutDivisor);
        }

        _system = new NodeSystem(system, setup);

        // Outputs and effects.
        var node = Context = new NodeContext(
            setup.Self, options, setup.Clock, logger, _stopping.Token);
        DeferredJoins = new DeferredJoins(node.Time);
        Store = new RoutedStore(
            _resources.Store, DeferredJoins,
            () => SqlPositionGaps.HighAfter(0, node.Time.GetUtcNow()), node.Clock.MeasureAge);
        StoreAccess = new StoreAccess(Store);
        Problems = new NodeProblems(node, () => IsStopping, Topics.MakeReadable);
        Jobs = new NodeJobs(node, Problems, () => IsStopping)
        {
            Decorate = setup.Parts.DecorateJob,
        };
        var foreign = new DuplicateIdentityWrites(node.Self.Did, node.Now.UnixMilliseconds);
        Outputs = new NodeOutputs(options, foreign, node.Time);
        Outputs.Facts.Members.ReadClockAdvance = () => node.Clock.Advance;
        _connectionTable = new ConnectionTable(node, Outputs.Facts)
        {
            Ages = new AgeReports(node, StoreAccess.Features.EntryAges),
        };
        var effects = new EffectRunner(node, Store, Outputs, Topics, _connectionTable);
        _router = effects.Router;
        DirectRoutes = effects.Direct;
        _connections.Exceeded = (limit, detail) => effects.Reports.Exceed(limit, 1, detail);
        _connections.RefusedFirstRelease = effects.Reports.RefuseFirstRelease;
        _connections.RefusedStranger = effects.Reports.RefuseStranger;
        _connections.Greeted = effects.Reports.Greeted;
        effects.Reports.Vanished = _system.RemoveVanished;
        _connections.KnownMembers = () => Outputs.Facts.Members.All;
        if (options.HasGuests)
        {
            _connections.AdmitGuests(
                peer => options.JoinOffersFrom.Contains(peer) || Topics.Invites(peer));
        }

        _knownPeers = new KnownPeersFile(options.DataDirectory);
        Calls = new MachineCalls(_router, Outputs.Calls, StoreAccess);
        Machines = new SupervisedMachines(_router);

        // Peers, and whether the topics have caught up with them.
        PeerAdministration = new PeerAdministration(
            node, StoreAccess, Outputs.Calls, Outputs.Facts, Outputs.PeerHistory, Outputs.Status,
            _router, Topics, _system.Remove)
        {
            IsLinked = _connections.IsLinked,
        };
        PeerExpectations = new PeerExpectations(
            node, PeerAdministration, Outputs.Facts, Outputs.PeerHistory, _knownPeers,
            setup.Parts.PeerSources.Any(), _connections.IsSecretNew);
        Conditions = new TopicConditions(
            node, Topics, Outputs.Facts, _router, CreateObserver(), new CatchUpMarks(Store),
            PeerExpectations);
        _seatCatchUp = _resources.Lease is null ? null : CreateSeatCatchUp(_resources.Lease);

        // Publishing.
        Rollbacks = new RollbackWatch(node, Outputs.Facts, Store);
        _keyRecovery = new PublishKeyRecovery(
            node, StoreAccess, Outputs.Watermarks, Outputs.Facts, Topics, Calls, Rollbacks,
            PeerExpectations);
        Publisher = new Publisher(
            _router, Outputs.Calls, Outputs.Status, _keyRecovery, options.Sizes.PublishesMax, node);
        MessageIds = new MessageIdIndex(
            node, StoreAccess, Outputs.Watermarks, Outputs.Facts, Topics);
        var missingAcks = new MissingAcksReport(Outputs.Status);
        PeerWait = new PeerWait(
            node, StoreAccess, Outputs.ReplicationAcks, Calls, missingAcks.Explain);
        var writer = new BatchWriter(setup.Parts.Messages, options.Sizes, node.Clock);
        var repeats = new RepeatFinder(node, MessageIds, _keyRecovery, Publisher.ThrowIfClosed);
        Outgoing = new OutgoingPipeline(
            writer, new HeaderReview(logger), repeats, Publisher, PeerWait)
        {
            Order = _seatCatchUp is null ? null : Publisher.CreateOrder(_seatCatchUp),
        };
        _forgotten = new ForgottenTopics(node, Topics, Outputs.Facts);
        TopicAdministration = new TopicAdministration(
            node, Jobs, StoreAccess, Topics, Conditions, Publisher, Signer, _forgotten,
            StartTopicAsync)
        {
            PrepareJoin = _resources.Lease is { } lease ? lease.PrepareJoinAsync : null,
        };
        KeyRotation = new KeyRotationProcess(
            node, _resources.PendingKey, Files, Topics, Publisher, Calls, effects.Reports,
            Outputs.Status);

        // Reading.
        Incoming = new IncomingPipeline(
            node, StoreAccess, Topics, Outputs.Watermarks, Outputs.Facts, MessageIds,
            Outputs.ReaderWatch, topic => new CursorCatchUp(node, Conditions, topic))
        {
            AreAnchorsUnderstood = () => !Outputs.PeerHistory.HasEarlierMember(
                node.Now.UnixMilliseconds),
            OnResumed = new UnheldEntries(node, Jobs, Outputs.Facts, Conditions, Calls).Check,
        };

        // Topic actors, trust, peers and integrity.
        Messages = setup.Parts.Messages;
        Messages.WarnThrough(logger);
        Outputs.ReplayHolds.Exceeded = logger.HoldExceeded;
        var host = new TopicActorHost(
            Topics, TopicAdministration, Outgoing, Outputs.Facts.Policies, _router);
        var actorParts = new TopicActorParts(
            node, StoreAccess, Outputs.Watermarks, Outputs.Facts, Outputs.ReaderWatch,
            Outputs.ReplayHolds, Outputs.Events, host, Messages, new StoredActorNames(node, Store),
            new ActorPersistence(options, system, Files)
            {
                Seat = options.HasSeat ? StoreAccess.Features.Database : null,
            });
        TopicActors = new TopicActors(actorParts);
        Gates = new ActionGates(
            node, Topics, Outputs.Facts, Outputs.Faults, Conditions, Rollbacks, _connectionTable,
            _router, Calls)
        {
            AwaitsCopies = topic => Withdrawals!.AwaitsCopies(topic),
            Seats = _seatCatchUp,
        };
        var latestParts = new LatestParts(
            node, Jobs, StoreAccess, Topics, Outputs.Facts, Outputs.Watermarks,
            Outputs.Holds.Latest, Conditions, Gates, Publisher, _router);
        Latest = new LatestTopics(latestParts, TopicActors.AreIn);
        var withdrawalHost = new WithdrawalHost(
            node, Outputs.Facts, MessageIds, Publisher, _router,
            topic => Latest.Find(topic)?.Compactor.Options.KeepDeletions);
        Withdrawals = new NodeWithdrawals(
            node, Jobs, StoreAccess, Topics, Outputs.Facts, withdrawalHost);
        EntityFaults = new EntityFaults(topic => Topics.Find(topic) is not null);
        Trust = new TrustService(
            node, StoreAccess, Outputs.Events, Outputs.Facts, Outputs.Status, Outputs.Watermarks,
            Topics, Publisher, TopicAdministration, setup.Parts.Trust);
        _peerHistory = new PeerHistoryUpkeep(
            node, Outputs.PeerHistory, PeerAdministration.FindInvited);
        _clockUpkeep = new ClockUpkeep(
            node, new StoredClockDoubt(StoreAccess.Features.Database, options.DataDirectory));
        _damaged = new DamagedEntries(logger);
        var tracer = new EntryTracer(
            node, StoreAccess, Outputs.Faults, Outputs.History, Outputs.Purges, Calls, _router,
            effects.Reports, _connectionTable);
        var copies = new PeerCopies(node, Outputs.Facts, Topics, tracer, Calls);
        Groups = new GroupParts(
            node, Jobs, StoreAccess, Outputs.Watermarks, Topics, TopicAdministration, Publisher,
            Calls, Incoming, Conditions, PeerExpectations)
        {
            Peers = copies,
            Seats = _seatCatchUp,
        };

        // Fleets.
        HubTopics = new HubTopics(node, Topics, Outputs.Facts);
        var roster = SiteRoster = new SiteRoster(
            node, HubTopics, Outputs.PeerHistory, _connectionTable);
        SiteEnrolment = new SiteEnrolment(node, HubTopics, roster, TopicAdministration, _forgotten);
        effects.Reports.PeerEvents.NameInFleet = roster.DescribeRole;
        SiteValueSets = new SiteValueSets(node, Topics, HubTopics, roster, SiteEnrolment, Latest);
        _sharedKeys = new SharedKeys(node, Outputs.Facts, Topics);
        SiteFigures = new SiteFigures(
            HubTopics, roster, Topics, Outputs.Facts, StoreAccess, _sharedKeys);
        _fleetProblems = new FleetProblems(
            node, Topics, HubTopics, roster, Outputs.Facts, Outputs.PeerProblems);
        Backlogs = new BacklogCounter(StoreAccess, Outputs.Watermarks, Outputs.Facts, node.Time);
        _unsent = new UnsentMessages(
            node, StoreAccess, Topics, HubTopics, roster, Outputs.Watermarks, Calls,
            (topic, sent, stop) =>
                Backlogs.MeasureAsync(topic, "hub", new MessageOffset(sent, 0), stop));
        _connections.Evidence = options.HasGuests
            ? new RefusalEvidence(node, Topics, _router, TopicAdministration)
            : null;

        // Tracing and status.
        Inquiry = new EntryInquiry(
            node, new EntrySearch(StoreAccess, Topics, Outputs.Status), tracer, Topics,
            Outputs.Status, Calls, PeerAdministration, TopicActors, Outputs.PeerProblems);
        Causality = new CausalityInquiry(StoreAccess, Outputs.Status, node.Logger);
        Limits = new LimitReport(
            options, Outputs.Events, Outputs.Status, _connectionTable, _connections, Publisher,
            _router, Topics, _resources.Listener);
        Lanes = new LaneReports(Calls, node.Time);
        Readiness = new NodeReadiness(
            StoreAccess, Machines, Files, _damaged, KeyRotation, Publisher, Conditions);
        Growth = new UnlimitedGrowth(node, StoreAccess, Topics, Latest);
        TopicStatus = new TopicStatusReader(
            StoreAccess, Outputs.Status, Outputs.Watermarks, Topics, Conditions);
        Status = new NodeStatusReader(
            node, Store, Outputs.Foreign, Outputs.PeerProblems, Problems, Outputs.Status, Topics,
            Readiness, _resources.Listener, () => _system.IsMember, CountersOfParts, TopicActors,
            _unsent);

        _handover = new ShutdownHandover(
            node, Outputs.Facts, Topics, Calls, tracer, copies, PeerExpectations, Groups);
        Removal = new RemovalParts(
            node, StoreAccess, Outputs, Topics, _router, Machines, TopicAdministration, Publisher,
            TopicActors, Groups, copies, Latest);
        _duplicates = new DuplicateTopics(
            node, StoreAccess, Topics, Outputs.Facts, TopicAdministration, Removal.Leaving, Latest,
            new MessageForwarder(node, StoreAccess, Outputs.Watermarks, withdrawalHost), HubTopics);
        Seats = _resources.Lease is null ? null : CreateSeats(_resources.Lease);

        var parts = new ActorParts
        {
            Node = node,
            Jobs = Jobs,
            Effects = effects,
            Outputs = Outputs,
            Topics = Topics,
            Store = Store,
            Signer = Signer,
            Connections = _connectionTable,
            Dialer = _connections,
            KnownPeers = _knownPeers,
            Queries = tracer,
            Trust = Trust,
            Damaged = _damaged,
            Groups = Groups,
            Rollbacks = Rollbacks,
            Replays = new ReplayCheck(
                node, StoreAccess, Outputs.Watermarks, Replayed, TopicActors.AreIn),
            Discovered = () => PeerAdministration.Discovered,
            JoinOffered = TopicAdministration.JoinOfferedAsync,
            BeforeTrim = TopicActors.SaveAsync,
            ActorPosition = TopicActors.LowestPositionIn,
        };
        _nodeActors = new NodeActors(system, parts, Machines) { HasRetention = !IsVacantSeat };
    }

    public ActorSystem System => _system.System;

    public IActorRef Supervisor => _nodeActors.Supervisor;

    public NodeContext Context { get; }

    public GossipOptions Options => Context.Options;

    public LocalNode Self => Context.Self;

    public TimeProvider Time => Context.Time;

    public IEntryStore Store { get; }

    public DeferredJoins DeferredJoins { get; }

    public FileWatch Files => _resources.Files;

    public ISigner Signer => _resources.Signer;

    public ITransport PeerTransport => _resources.Transport;

    public ISeatAdmission? SeatAdmission => _resources.Lease;

    public StoreAccess StoreAccess { get; }

    public NodeProblems Problems { get; }

    public NodeJobs Jobs { get; }

    public NodeOutputs Outputs { get; }

    public CarriedTopics Topics { get; } = new();

    public ReplayedLabels Replayed { get; } = new();

    public MachineCalls Calls { get; }

    public SupervisedMachines Machines { get; }

    public TopicConditions Conditions { get; }

    public ActionGates Gates { get; }

    public RollbackWatch Rollbacks { get; }

    public Publisher Publisher { get; }

    public MessageIdIndex MessageIds { get; }

    public OutgoingPipeline Outgoing { get; }

    public PeerWait PeerWait { get; }

    public TopicAdministration TopicAdministration { get; }

    public KeyRotationProcess KeyRotation { get; }

    public IncomingPipeline Incoming { get; }

    public MessageTypes Messages { get; }

    public TopicActors TopicActors { get; }

    public LatestTopics Latest { get; }

    public NodeWithdrawals Withdrawals { get; }

    public EntityFaults EntityFaults { get; }

    public TrustService Trust { get; }

    public GroupParts Groups { get; }

    public HandlerTimeLimits HandlerTimeLimits { get; }

    public PeerExpectations PeerExpectations { get; }

    public PeerAdministration PeerAdministration { get; }

    public HubTopics HubTopics { get; }

    public SiteRoster SiteRoster { get; }

    public SiteEnrolment SiteEnrolment { get; }

    public SiteValueSets SiteValueSets { get; }

    public SiteFigures SiteFigures { get; }

    public RemovalParts Removal { get; }

    public EntryInquiry Inquiry { get; }

    public CausalityInquiry Causality { get; }

    public BacklogCounter Backlogs { get; }

    public LimitReport Limits { get; }

    public LaneReports Lanes { get; }

    public DirectRoutes DirectRoutes { get; }

    public NodeReadiness Readiness { get; }

    public UnlimitedGrowth Growth { get; }

    public TopicStatusReader TopicStatus { get; }

    public NodeStatusReader Status { get; }

    /// <summary>Null unless the node runs in a seat of a shared database.</summary>
    public SeatUpkeep? Seats { get; }

    string IVacantSeatNode.Address => Self.ListenAddress;

    /// <summary>Whether the node only lets another one read a vacant seat.</summary>
    private bool IsVacantSeat => _setup.Parts.VacantSeat is not null;

    private bool IsStopping => StoreAccess.IsStopping || Publisher.IsStopping;

    /// <summary>A store that the application has passed in outlives the node.</summary>
    private bool LosesDataAtExit =>
        StoreAccess.Features.Database is null && _setup.Parts.Store is null;

    public static async Task<NodeCore> StartAsync(
        ActorSystem system, GossipSetup setup, ILogger logger, CancellationToken stop)
    {
        NodeCore? node = null;
        try
        {
            node = new NodeCore(system, setup, logger);
            await node.BeginAsync(stop).ConfigureAwait(false);
            if (node.KeyRotation.IsUnfinished)
            {
                await node.KeyRotation.RunAsync(stop).ConfigureAwait(false);
            }

            return node;
        }
        catch (Exception e)
        {
            IAsyncDisposable begun = node is null ? setup : node;
            await begun.DisposeAsync().ConfigureAwait(false);
            if (e is StoreException)
            {
                throw CallErrors.Of(e);
            }

            throw;
        }
    }

    public void JoinCluster() => _system.Begin(Context, PeerAdministration, Outputs.Show);

    /// <summary>Records a library's limits, and tells the topic if it is joined.</summary>
    public void DeclareLimits(TopicName name, TopicLimits limits)
    {
        Outputs.Facts.DeclaredLimits[name] = limits;
        if (Topics.Find(name) is { } joined)
        {
            _router.Tell(new Signal.LimitsDeclared(joined.Id, limits));
        }
    }

    public ValueTask DisposeAsync() => StopAsync(TimeSpan.Zero);

    /// <summary>The time that an application's handlers get when the node stops.</summary>
    public TimeSpan HandlerStopTime => _stopTimeout / HandlerTimeLimits.StopTimeoutDivisor;

    /// <summary>The part of the stop timeout that can pass before <see cref="StopAsync"/>.
    /// </summary>
    public TimeSpan PreparationTime => _stopTimeout * 0.4;

    /// <summary>
    /// Stops the node within the stop timeout: first answers, then the entries that members lack,
    /// then goodbyes, then the resources. A quarter of the time is left for the cluster, in case a
    /// peer does not answer any more.
    /// </summary>
    /// <param name="spent">The part of the stop timeout that the host has used already.</param>
    public async ValueTask StopAsync(TimeSpan spent)
    {
        if (StoreAccess.BeginStop())
        {
            _ = StopPartsAsync(spent).ContinueWith(_stopped.SetFromTask, TaskScheduler.Default);
        }

        await _stopped.Task.ConfigureAwait(false);
    }

    private TopicObserver CreateObserver() => new(
        Context, Store, Outputs.Facts, Outputs.Faults, Topics, _connectionTable, _router,
        PeerExpectations)
    {
        Discovered = () => PeerAdministration.Discovered,
        Actors = () => TopicActors.All,
    };

    private SeatCatchUp CreateSeatCatchUp(SeatLease lease)
    {
        var questions = new SeatQuestions(Context, lease, Outputs.Facts);
        var groups = new SeatGroups(
            Context, lease.Registry.Reader, questions, Topics, _router, Outputs.Calls);
        return new(Context, lease, questions, groups, Outputs, Calls, Topics, Conditions);
    }

    private SeatUpkeep CreateSeats(SeatLease lease)
    {
        var (node, facts) = (Context, Outputs.Facts);
        var watch = new SeatWatch(node, lease, StoreAccess, facts, Topics, Latest, _connections);
        var topics = new SeatTopics(
            node, lease, watch, StoreAccess, facts, Topics, TopicAdministration, Removal.Leaving,
            Latest);
        var vacant = new VacantSeats(
            node, lease, watch, Outputs, Topics, PeerAdministration, _connectionTable, Calls,
            _router, Groups.Directory)
        {
            StartNode = StartVacantSeatAsync,
        };
        var links = _resources.SeatTransport is { } transport
            ? new SeatLinks(node, transport, _connections)
            : null;
        var peers = new SeatPeers(node, PeerAdministration, _connections, links);
        var services = new OtherServices(node, lease, facts, Topics, Outputs.PeerProblems);
        return new(node, Problems, watch, peers, topics, vacant, _seatCatchUp!, services);
    }

    private async Task<IVacantSeatNode> StartVacantSeatAsync(
        VacantSeatParts seat, CancellationToken stop)
    {
        var system =
            await VacantSeatSetup.StartSystemAsync(seat, _setup, stop).ConfigureAwait(false);
        return await StartAsync(system, GossipSetup.Take(system), NullLogger.Instance, stop)
            .ConfigureAwait(false);
    }

    private async Task BeginAsync(CancellationToken stop)
    {
        await (Seats?.BeginAsync(Jobs, stop) ?? Task.CompletedTask).ConfigureAwait(false);
        (_setup.Parts.StartLogger as DeferredLogger)?.Attach(_logger);
        _resources.Report(_logger, Time);
        AccessLog.Report(_logger, Options, _connections.IsSecretNew);
        FleetSetupLog.ReportOptions(_logger, Options);
        PostgresLog.ReportTls(_logger, Options);
        if (Options.DataDirectory is { } directory
            && StoreAccess.Features.Database?.WarningFor(directory) is { } warning)
        {
            _logger.OnNetworkFileSystem(warning);
        }

        PassiveConnections.ReportIfOff(System, _connections, _logger);
        StoreAccess.Features.Database?.Damaged = _damaged.Add;
        StoreAccess.Features.Reopen?.Invoke();
        if (_resources.Listener is LateListener late)
        {
            Problems.AddSource(() => FindProblemsOf(late)).Refresh();
        }

        await _clockUpkeep.BeginAsync(Jobs, stop).ConfigureAwait(false);
        Jobs.Start(Outputs.ReaderWatch.Job);
        if (MessageIds.Store is { } ids)
        {
            var upkeep = new MessageIdUpkeep(Context, ids, Outputs.Facts.Members, _connectionTable)
            {
                IsCatchingUp = () => Topics.All.Any(topic =>
                    Conditions.LastReportOf(topic.Id).Condition
                        is not (TopicCondition.Current or TopicCondition.WaitingForPolicy)),
            };
            await upkeep.BeginAsync(Jobs, stop).ConfigureAwait(false);
        }

        AwaitClockWitness();
        Options.LatestTopics.Select(topic => topic.Name.Value).Concat(_setup.Parts.ActorTopics)
            .ToList().ForEach(Replayed.Add);
        await _connectionTable.Ages.StartAsync().ConfigureAwait(false);
        await _nodeActors.StartAsync(() => StartTopicsAsync(stop)).ConfigureAwait(false);
        await (IsVacantSeat ? Task.CompletedTask : Latest.BeginAsync(stop)).ConfigureAwait(false);
        await (Seats?.JoinTopicsAsync(Jobs, stop) ?? Task.CompletedTask).ConfigureAwait(false);

        _peerHistory.Start(Jobs);
        Withdrawals.Start();

        // The waits for other nodes run from here, however long the start has taken.
        AwaitClockWitness();
        Outputs.Facts.Contact.Start(Context.Now.Elapsed);

        // After all actors, so that none misses a peer, and it is known which are barred.
        _connections.Accept();
        Conditions.Start(Jobs);
        Jobs.Start(_duplicates.Job);
        if (Options.JoinsMemberTopics)
        {
            TopicAdministration.FollowMembers(Outputs.Facts.OfferedTopics);
        }

        SiteValueSets.Start(Jobs);
        if (Options.IsSite)
        {
            Jobs.Start(_unsent.Job);
        }

        if (Seats is not null)
        {
            Jobs.Start(Growth.Job);
        }

        var names = _setup.Parts.Transport is null ? BootstrapNames.WantedBy(Context) : [];
        PeerAdministration.FindPeers(_setup.Parts.PeerSources.Concat(names), Jobs);
        WatchProblems();
        Supervisor.Tell(new NodeSupervisor.NodeStarted());
        await (Seats?.ConnectAsync(Jobs, stop) ?? Task.CompletedTask).ConfigureAwait(false);
        LogStart();
    }

    private void AwaitClockWitness()
    {
        if (PeerExpectations.ExpectsClockWitness && Seats?.View.AgreesWithServerClock != true)
        {
            Context.Clock.AwaitWitness(Options.Times.CatchUpTimeout);
        }
    }

    private void WatchProblems()
    {
        Problems.AddSource(Conditions.FindProblems);
        Problems.AddSource(Outputs.ReaderWatch.FindProblems);
        Problems.AddSource(TopicActors.FindProblems);
        Problems.AddSource(Groups.Directory.FindProblems);
        Problems.AddSource(Latest.FindProblems);
        Problems.AddSource(EntityFaults.FindProblems);
        Problems.AddSource(Withdrawals.FindProblems);
        Problems.AddSource(() => ClockProblems.Of(Context.Clock.Judge()));
        Problems.AddSource(Gates.FindProblems);
        Problems.AddSource(new UnconfirmedPeers(Context, Topics, Outputs.Status).FindProblems);
        Problems.AddSource(_fleetProblems.FindProblems);
        Problems.AddSource(_forgotten.FindProblems);
        Problems.AddSource(_duplicates.FindProblems);
        Problems.AddSource(_sharedKeys.FindProblems);
        Problems.AddSource(() => Seats?.FindProblems() ?? []);
        foreach (var reserve in DescriptorReserve.All)
        {
            Problems.AddSource(new DescriptorShortage(reserve, Context.Time).FindProblems);
        }

        Jobs.Start(Job.Every(
            NodeProblems.ReadInterval, "problem-log", "The node cannot log its problems",
            () => Problems.Read()));
    }

    private void LogStart()
    {
        var address = _resources.Listener switch
        {
            null or LateListener => "no port",
            { Address: var bound } when bound != Self.ListenAddress =>
                $"{bound} (advertised as {Self.ListenAddress})",
            _ => Self.ListenAddress,
        };
        _logger.NodeStarted(Self.Did.ToString(), address, Store.Description);
        if (LosesDataAtExit && !PeerExpectations.IsStandalone)
        {
            _logger.NothingIsKept();
        }
    }

    private async Task StartTopicsAsync(CancellationToken stop)
    {
        await _duplicates.RenameStoredAsync(stop).ConfigureAwait(false);
        var remembered = await Store.TopicsAsync(stop).ConfigureAwait(false);
        remembered = remembered.RemoveAll(topic => IsVacantSeat && topic.Name.IsInMemory);
        Rollbacks.AddStored(PeerExpectations.IsStandalone ? [] : remembered);
        await _keyRecovery.BeginAsync(_resources.HasNewKey, remembered.IsEmpty, Context.Stopping)
            .ConfigureAwait(false);
        await Removal.Leaving.BeginAsync(stop).ConfigureAwait(false);
        await TopicAdministration.CarryAllAsync(remembered, Trust.Topics, stop)
            .ConfigureAwait(false);
        await TopicActors.Stored.BeginAsync(Context.Stopping).ConfigureAwait(false);
        Jobs.Start(new(
            "left-topics", "The node cannot delete the topics that it has left",
            Removal.Leaving.DeleteLeftAsync));
        Jobs.Start(new(
            "deferred-joins", "The node cannot store the topics that it has joined",
            DeferredJoins.FinishAllAsync)
        {
            NextChange = () => DeferredJoins.NextAddition,
        });
    }

    private async Task StartTopicAsync(TopicRef topic, TopicOrigin origin)
    {
        if (origin != TopicOrigin.Stored)
        {
            Rollbacks.NoteJoin(topic.Id);
        }

        await (_seatCatchUp?.AddAsync(topic, StartAsync) ?? StartAsync()).ConfigureAwait(false);
        Trust.Notice(topic.Name);

        Task StartAsync() =>
            Conditions.AddAsync(topic, origin, () => _nodeActors.StartTopicAsync(topic.Id));
    }

    private static IEnumerable<NodeProblem> FindProblemsOf(LateListener late)
    {
        if (late.Fault is { } fault)
        {
            yield return new(
                NodeProblemCodes.NotListening,
                $"Peers cannot connect to {late.Address}. {fault}",
                "The node keeps trying, and listens as soon as the address is free.")
            {
                StartLevel = LogLevel.Error,
            };
        }
    }

    private async Task StopPartsAsync(TimeSpan spent)
    {
        using var deadline = new CancellationTokenSource(TimeUntil(0.75), Time);
        using var handoverDeadline = new CancellationTokenSource(TimeUntil(0.65), Time);
        var workers = Groups.Directory.LeaveAllAsync(HandlerStopTime);
        var hasEnded = await TopicActors.StopAsync(TimeUntil(0.5)).ConfigureAwait(false);
        await workers.ConfigureAwait(false);
        await Trust.StopAsync().ConfigureAwait(false);
        Publisher.Close();
        var writes = FinishWritesAsync(deadline.Token);
        await writes.WaitAsync(ShutdownHandover.WaitForWrites(_stopTimeout), Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await HandOverAsync(handoverDeadline.Token).WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);
        await writes.ConfigureAwait(false);

        // A member that has just connected gets the progress of the groups before the goodbye.
        var flush = FlushGroupsAsync(handoverDeadline.Token).ObserveFailure();
        await Task.WhenAny(flush, _nodeActors.Ended).ConfigureAwait(false);
        _router.TellSessions(new Signal.Stopping());
        await _connectionTable.DrainAsync().WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);

        // After the sessions: a worker that has just left relies on this node's acknowledgement.
        await Groups.Directory.FlushAsync().WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(Conditions.Ended, _clockUpkeep.Ended).WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);

        // A topic actor that blocks its thread would hold up its parents and its system for ever.
        await EndAsync(_nodeActors.StopAsync(_stopTimeout)).ConfigureAwait(false);
        await Groups.Directory.WriteLastAsync().WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);
        Outputs.Dismiss();
        await EndAsync(_system.DisposeAsync().AsTask()).ConfigureAwait(false);
        await _knownPeers.Saved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _peerHistory.Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (Seats?.ReadingEnded ?? Task.CompletedTask).WaitOrAbandonAsync(deadline.Token)
            .ConfigureAwait(false);
        Files.CheckAll();
        TopicActors.Dispose();
        await _setup.DisposeAsync().ConfigureAwait(false);
        var abandoned = string.Join(", ", Groups.Directory.Handlers.MessageIds);
        _logger.NodeStopped(Files.Fault is not null ? "with files missing or replaced"
            : abandoned.Length > 0 ? $"and abandoned the handlers of these messages: {abandoned}"
            : !hasEnded ? "and abandoned a topic actor that had not ended"
            : deadline.IsCancellationRequested ? "at the shutdown deadline"
            : "cleanly");

        // However late the host is, each step keeps some time, so that losses are still logged.
        TimeSpan TimeUntil(double share) =>
            (_stopTimeout * share) - (spent < PreparationTime ? spent : PreparationTime);

        Task EndAsync(Task end) => hasEnded ? end : WaitBrieflyAsync(end);

        async Task WaitBrieflyAsync(Task end)
        {
            using var late = new CancellationTokenSource(_stopTimeout / 4, Time);
            await end.WaitOrAbandonAsync(late.Token).ConfigureAwait(false);
        }
    }

    private async Task FlushGroupsAsync(CancellationToken deadline)
    {
        var groups = new MachineId.Groups();
        var actor = _router.ActorOf(groups);
        var (call, answer) = Outputs.Calls.Begin<bool>(groups);
        actor.Tell(new MachineActor.Awaited(new Signal.Stopping(), call), ActorRefs.NoSender);
        await answer.WaitOrAbandonAsync(deadline).ConfigureAwait(false);
    }

    private async Task FinishWritesAsync(CancellationToken deadline)
    {
        await Outputs.Calls.IdleAsync().WaitOrAbandonAsync(deadline).ConfigureAwait(false);
        await Calls.FlushPushesAsync(_nodeActors.Ended).WaitOrAbandonAsync(deadline)
            .ConfigureAwait(false);
    }

    private async Task HandOverAsync(CancellationToken deadline)
    {
        if (IsVacantSeat)
        {
            return;
        }

        var store = LosesDataAtExit ? StoreLifetime.Process
            : Options.HasSeat ? StoreLifetime.Shared
            : Options.EphemeralDisk ? StoreLifetime.Deployment
            : StoreLifetime.Lasting;
        var handover = _handover.RunAsync(store, deadline).IgnoreFailureAsync();
        await Task.WhenAny(handover, _nodeActors.Ended).ConfigureAwait(false);
    }

    /// <summary>The counters that parts keep themselves, and not in the read model.</summary>
    private IEnumerable<KeyValuePair<string, long>> CountersOfParts() =>
    [
        new("facts-replaced", _router.All.Sum(actor => actor.Queue.Replaced)),
        new("messages-dropped", _connections.Dropped),
        new("messages-expired", Incoming.Expiry.Passed),
        .. Trust.Counters,
        .. Limits.Counters,
        .. _resources.DialingTransport.Counters,
    ];
}
