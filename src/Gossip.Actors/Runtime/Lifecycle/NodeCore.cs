using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Storage;
using Gossip.Actors.Threading;
using Gossip.Actors.Transport;
using Gossip.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>A running node: creates its components, starts them, and stops them in order.</summary>
internal sealed partial class NodeCore : IAsyncDisposable
{
    private const int TopicsAtOnce = 256;

    /// <summary>Time between two log lines about the progress of a start.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private readonly GossipSetup _setup;
    private readonly NodeResources _ground;
    private readonly NodeSystem _system;
    private readonly NodeClock _clock;
    private readonly EffectRunner _effectRunner;
    private readonly NodeActors _actors;
    private readonly ConnectionTable _connectionTable;
    private readonly PeerConnections _connections;
    private readonly PublishKeyRecovery _keyRecovery;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<TopicId, bool> _uncertain = new();
    private readonly TaskCompletionSource _stopped =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TimeSpan _stopTimeout;
    private int _isStopping;

    private NodeCore(ActorSystem system, GossipSetup setup, ILogger logger)
    {
        var (options, ground, clock) = (setup.Options, setup.Ground, setup.Clock);
        (_setup, _ground, _clock, _logger) = (setup, ground, clock, logger);
        (Options, Self) = (options, setup.Self);
        _stopTimeout = setup.IsOwn
            ? options.Times.StopTimeout
            : ApplicationShutdown.Limit(options.Times.StopTimeout, system);
        Outputs = new(options, new(Self.Did, clock.Now.UnixMilliseconds), clock.Time);
        _effectRunner = new(ground.Store, clock, Outputs, Topics, logger);
        _connections = setup.Connections;
        _connections.Exceeded = (limit, detail) => Reports.Exceed(limit, 1, detail);
        _connections.RefusedFirstRelease = Reports.RefuseFirstRelease;
        _system = new(system, setup);
        _connectionTable = new(
            system, _connections, Self, options, _effectRunner,
            session => _actors!.Open(session));
        _effectRunner.ConnectionTable = _connectionTable;
        _effectRunner.KnownPeers = new(options.DataDirectory);
        _actors = new(system, _effectRunner, _stopTimeout);
        Tracer = _effectRunner.Tracer = new(this, _effectRunner, _connectionTable);
        _keyRecovery = new(this);
        Publisher = new(_effectRunner.Router, Outputs, _keyRecovery, options.Sizes.PublishesMax);
        Messages = setup.Parts.Messages;
        Messages.Json.LeftOut = Logger.MembersLeftOut;
        Actors = new(this, _effectRunner.Router);
        _effectRunner.BeforeTrim = Actors.SaveAsync;
        Replacement = new(this, ground.PendingKey);
        Trust = new(this, setup.Parts.Trust);
        PeerAdministration = new(this, _effectRunner.Router);
        Limits = new(
            options, Outputs, _connectionTable, _connections, Publisher, _effectRunner.Router,
            ground.Listener);
    }

    public ActorSystem System => _system.System;

    public IActorRef Supervisor => _actors.Supervisor;

    public GossipOptions Options { get; }

    public LocalNode Self { get; }

    public IEntryStore Store => _ground.Store;

    public FileWatch Files => _ground.Files;

    public ISigner Signer => _ground.Signer;

    public NodeOutputs Outputs { get; }

    public NodeReports Reports => _effectRunner.Reports;

    public Publisher Publisher { get; }

    public TopicActors Actors { get; }

    public MessageTypes Messages { get; }

    public KeyRotationProcess Replacement { get; }

    public TrustService Trust { get; }

    public PeerAdministration PeerAdministration { get; }

    public LimitReport Limits { get; }

    public TimeProvider Time => _clock.Time;

    public ClockReading Now => _clock.Now;

    public ILogger Logger => _logger;

    public CarriedTopics Topics { get; } = new();

    /// <summary>Is cancelled when the node stops.</summary>
    public CancellationToken Stopping => _effectRunner.Stopping;

    private TopicLabelSettings Labels => new(Options, Topics, _logger);

    private bool IsStopping => Volatile.Read(ref _isStopping) != 0;

    public static async Task<NodeCore> StartAsync(
        ActorSystem system, GossipSetup setup, ILogger logger, CancellationToken stop)
    {
        NodeCore? node = null;
        try
        {
            node = new NodeCore(system, setup, logger);
            await node.BeginAsync(stop).ConfigureAwait(false);
            if (node.Replacement.IsUnfinished)
            {
                await node.Replacement.RunAsync(stop).ConfigureAwait(false);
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

    public void JoinCluster() => _system.Begin(this);

    /// <summary>Takes a member that is gone for good off the cluster's list.</summary>
    public void RemoveMember(string address) => _system.Remove(address);

    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public async Task<bool> JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        var isNew = await StoreAndCarryAsync(topic, first, stop).ConfigureAwait(false);
        if (isNew)
        {
            Labels.Warn([topic]);
        }

        return isNew;
    }

    private async Task<bool> StoreAndCarryAsync(
        TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        if (Topics.Count >= WireLimits.TopicsMax && !Topics.Has(topic.Id))
        {
            throw new GossipException(
                "topics-too-many",
                $"This node carries {WireLimits.TopicsMax} topics, which is the most that two "
                + $"nodes can compare: '{topic.Name}' is not joined. Run a second node for more.");
        }

        await DoAsync(store => store.JoinAsync(topic, first, stop)).ConfigureAwait(false);
        return await Topics.AddAsync(topic, () => CarryAsync(topic)).ConfigureAwait(false);
    }

    /// <summary>Creates a topic that this node owns; its first entry names it.</summary>
    public async Task<TopicRef> CreateAsync(
        string label, PolicyTerms terms, long entriesMax, CancellationToken stop)
    {
        ThrowIfStopping();
        Publisher.ThrowIfClosed();
        var name = TopicName.Of(label, Self.Did);
        if (Topics.Find(name) is not null)
        {
            throw new GossipException(
                "topic-exists", $"This node already owns a topic '{label}': take another label.");
        }

        var (topic, first) = TopicCreation.Of(
            Self, _ground.Signer, DrawNumber(), new(label, terms, entriesMax),
            Time.GetUtcNow().ToUnixTimeMilliseconds());
        await JoinAsync(topic, first, stop).ConfigureAwait(false);
        return topic;
    }

    public async Task<ImmutableArray<SyncResult>> SyncAsync(
        Did? peer, string? method, CancellationToken stop)
    {
        ThrowIfStopping();
        return await CallAsync<ImmutableArray<SyncResult>>(
            new MachineId.AntiEntropy(), call => new Signal.SyncAsked(call, peer, method))
            .WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Sends a signal that this state machine answers.</summary>
    public Task<T> CallAsync<T>(MachineId to, Func<CallId, Signal> ask)
    {
        var (call, answer) = Outputs.Calls.Begin<T>(to);
        _effectRunner.Router.Tell(ask(call));
        return answer;
    }

    /// <summary>Changes a topic's policy; durable here when the task completes.</summary>
    public Task GovernAsync(TopicName topic, PolicyCommand wish, CancellationToken stop)
    {
        var id = Topics.IdOf(topic);
        return Publisher.AskAsync(id, call => new Signal.Govern(id, call, wish), stop);
    }

    /// <summary>Reads from the store; its errors become a code and advice.</summary>
    public async Task<T> AskAsync<T>(Func<IEntryStore, Task<T>> ask)
    {
        ThrowIfStopping();
        try
        {
            return await ask(Store).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            ThrowIfStopping();
            throw CallErrors.Of(e);
        }
    }

    /// <summary>As <see cref="AskAsync{T}"/>, without a result.</summary>
    public async Task DoAsync(Func<IEntryStore, Task> work) => await AskAsync(async store =>
    {
        await work(store).ConfigureAwait(false);
        return true;
    }).ConfigureAwait(false);

    /// <summary>
    /// Stops the node within the stop timeout: first answers, then goodbyes, then the resources. A
    /// quarter of the time is left for the cluster, in case a peer does not answer any more.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) == 0)
        {
            _ = StopAsync().ContinueWith(_stopped.SetFromTask, TaskScheduler.Default);
        }

        await _stopped.Task.ConfigureAwait(false);
    }

    private async Task StopAsync()
    {
        using var deadline = new CancellationTokenSource(_stopTimeout * 0.75, _clock.Time);
        var hasEnded = await Actors.StopAsync(_stopTimeout / 2).ConfigureAwait(false);
        await Trust.StopAsync().ConfigureAwait(false);
        Publisher.Close();
        await Outputs.Calls.IdleAsync(deadline.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _effectRunner.Router.TellSessions(new Signal.Stopping());
        await _connectionTable.DrainAsync().WaitAsync(deadline.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _effectRunner.StopAsync().ConfigureAwait(false);

        // A topic actor that blocks its thread would hold up its parents and its system for ever.
        await EndAsync(_actors.StopAsync()).ConfigureAwait(false);
        Outputs.Dismiss();
        await EndAsync(_system.DisposeAsync().AsTask()).ConfigureAwait(false);
        Files.CheckAll();
        Actors.Dispose();
        await _setup.DisposeAsync().ConfigureAwait(false);
        _logger.NodeStopped(Files.Fault is not null ? "with files missing or replaced"
            : deadline.IsCancellationRequested ? "at the deadline"
            : "in order");

        Task EndAsync(Task end) => hasEnded
            ? end
            : Task.WhenAny(end, Task.Delay(_stopTimeout / 4, _clock.Time));
    }

    private async Task BeginAsync(CancellationToken stop)
    {
        _ground.Report(_logger, Time);
        (Store as SqlStore)?.Damaged = Repair.Note;
        if (_ground.Listener is LateListener late)
        {
            _ = FollowAsync(late);
        }

        await _actors
            .StartAsync(
                new MachineId.Reputation(),
                "scores",
                async (_, _) => new Reputation(
                    await FirstReleaseBans.DropAsync(Store, _logger, default).ConfigureAwait(false),
                    Options.Reputation,
                    Now))
            .ConfigureAwait(false);

        (MachineId Id, string Name, Func<IStateMachine> Create)[] machines =
        [
            (new MachineId.VersionVectors(), "vector-clocks",
                () => new VersionVectors(Self, Options)),
            (new MachineId.AntiEntropy(), "anti-entropy",
                () => new AntiEntropy(Options, DrawRandom())),
            (new MachineId.Retention(), "retention", () => new Retention(Options)),
            (new MachineId.PeerExchange(), "peer-exchange", () => new PeerExchange(
                Self, _ground.Signer, Options, DrawRandom(), _effectRunner.KnownPeers.Load())),
        ];
        foreach (var (id, name, create) in machines.Where(
            m => m.Id is not MachineId.PeerExchange || Options.Discovery.Exchange))
        {
            await StartAsync(id, name, create).ConfigureAwait(false);
        }

        await CarryAllAsync(stop).ConfigureAwait(false);
        await Actors.Stored.BeginAsync(_effectRunner.Stopping).ConfigureAwait(false);

        // Last, because it dials: peers that answer find every topic here.
        await StartAsync(
            new MachineId.PeerBook(),
            "peers",
            () => new PeerBook(Self, Options, DrawRandom(), [.. PeerAdministration.Discovered]))
            .ConfigureAwait(false);

        // After all others, so that none misses a peer, and it is known which are barred.
        _connections.Accept();
        PeerAdministration.FindPeers(_setup.Parts.PeerSources, _effectRunner.Stopping);
        Trust.KeepGates();
        _logger.NodeStarted(
            Self.Did.ToString(),
            _ground.Listener is null or LateListener ? "no port" : Self.ListenAddress,
            Store.Description);
    }

    /// <summary>
    /// Carries all topics at the start, many at a time, so that they share commits of the store.
    /// </summary>
    private async Task CarryAllAsync(CancellationToken stop)
    {
        var remembered = await Store.TopicsAsync(stop).ConfigureAwait(false);
        await _keyRecovery
            .BeginAsync(_ground.HasNewKey, remembered.IsEmpty, _effectRunner.Stopping)
            .ConfigureAwait(false);
        var known = remembered.ToHashSet();
        var configured = Labels.ToJoin(remembered);
        TopicRef[] all = [.. remembered.Concat(configured).Concat(Trust.Topics).Distinct()];
        var (carried, toldAt) = (0, _clock.Now.Elapsed);
        foreach (var some in all.Chunk(TopicsAtOnce))
        {
            await Task.WhenAll(some.Select(topic => known.Contains(topic)
                ? Topics.AddAsync(topic, () => CarryAsync(topic))
                : StoreAndCarryAsync(topic, null, stop))).WaitAsync(stop).ConfigureAwait(false);
            carried += some.Length;
            if (_clock.Now.Elapsed - toldAt >= ProgressInterval)
            {
                toldAt = _clock.Now.Elapsed;
                _logger.Starting(carried, all.Length);
            }
        }

        Labels.Warn(all);
    }

    private async Task FollowAsync(LateListener late)
    {
        _logger.NotListening(late.Address, late.Fault);
        await late.Listening.ConfigureAwait(false);
        _logger.Listening(late.Address);
    }

    private Task StartAsync(MachineId id, string name, Func<IStateMachine> create) =>
        _actors.StartAsync(id, name, (_, _) => Task.FromResult(create()));

    private async Task CarryAsync(TopicRef topic)
    {
        await _actors
            .StartAsync(
                new MachineId.Topic(topic.Id),
                Uri.EscapeDataString(topic.Name.Value),
                (generation, fault) => CreateTopicAsync(topic, generation, fault))
            .ConfigureAwait(false);
        Trust.Notice(topic.Name);
    }

    /// <summary>
    /// Creates a topic's state machine from the store alone; with a new incarnation if a commit may
    /// or may not have been written.
    /// </summary>
    private async Task<IStateMachine> CreateTopicAsync(
        TopicRef topic, long generation, Exception? lastFault)
    {
        if (lastFault is StoreException { OutcomeUnknown: true })
        {
            _uncertain[topic.Id] = true; // Before the load, which may fail with another fault.
        }

        var record = await Store.LoadAsync(topic, generation, _effectRunner.Stopping)
            .ConfigureAwait(false);
        Outputs.Watermarks.SetGaps(topic.Id, record.PositionGaps);

        // Once a commit may or may not have happened, no number after it is safe.
        if (_uncertain.ContainsKey(record.Topic))
        {
            record = record with { OwnIncarnation = null };
        }

        return new TopicReplica(record, Self, _ground.Signer, Options, DrawNumber);
    }

    private void ThrowIfStopping()
    {
        if (IsStopping)
        {
            throw CallErrors.Stopped;
        }
    }

    private static ulong DrawNumber() =>
        BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8));

    private static Random DrawRandom() => new(RandomNumberGenerator.GetInt32(int.MaxValue));
}
