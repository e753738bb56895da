using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Gossip.Actors;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Trust;
using Gossip.Actors.Keys;
using Gossip.Actors.Messaging.Publishing;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Frame.Effects;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Node.Frame.Machines;
using Gossip.Actors.Node.Frame.Problems;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Node.Frame.Stages;
using Gossip.Actors.Node.Jobs;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Node.Sessions;
using Gossip.Actors.Node.Topics.Fitness;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

/// <summary>
/// Runs single actors of a node below the real <see cref="NodeSupervisor"/>. Probes stand in for
/// the other actors, and time passes only when a test fires a timer.
/// </summary>
public abstract class ActorTestKit : Akka.TestKit.Xunit2.TestKit
{
    private protected static readonly TopicRef News = TopicRef.Public(new("news"));
    private protected static readonly Did Peer = Some.Author(2);
    private protected static readonly Link SomeLink = new(1);
    private protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly P256Signer _signer = P256Signer.Generate();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TestProbe _timers;
    private readonly ProbedTime _time;

    private protected ActorTestKit(GossipOptions? options = null, string akka = "")
        : base(ConfigurationFactory
            .ParseString($"akka.test.single-expect-default = 60s\n{akka}")
            .WithFallback(NodeSystem.RemotingOf(new())))
    {
        options ??= new();
        _timers = CreateTestProbe();
        _time = new(_timers);
        var clock = new NodeClock(_time);
        Node = new(new(_signer.Self, 1, "test", ""), options, clock, Warnings, _stopping.Token);
        Outputs = new(Node);
        Storage = new(Store);
        Problems = new(Node, () => Storage.IsStopping, text => text);
        var jobs = new NodeJobs(Node, Problems, () => Storage.IsStopping);
        var connections = new ConnectionTable(Node, Outputs.Facts);
        var effects = new EffectRunner(Node, Store, Outputs, Topics, connections, []);
        Machines = new(effects.Router);
        Calls = new(effects.Router, Outputs.Calls, Storage);
        var rollbacks = new RollbackWatch(Node, Store);
        var peers = new NoPeers();
        var keys = new PublishKeyRecovery(
            Node, Storage, Outputs.Watermarks, Outputs.Facts, Topics, Calls, rollbacks, peers);
        Publisher = new(effects.Router, Outputs.Calls, Outputs.Status, keys, callsMax: 16, Node);
        var outside = new Outside(TestActor);
        var observer = new TopicObserver(
            Node, Store, Outputs.Facts, Outputs.Faults, Topics, connections, effects.Router, peers);
        var conditions = new TopicConditions(
            Node, Topics, Outputs.Facts, effects.Router, observer, new(Store), peers)
        {
            WaitingStore = Storage,
        };
        var incoming = new IncomingPipeline(
            Node, Storage, Topics, Outputs.Watermarks, Outputs.Facts,
            new(Node, Storage, Outputs.Watermarks, Outputs.Facts, Topics), Outputs.ReaderWatch,
            conditions, new(Node, jobs, Outputs.Facts, conditions, Calls));
        Parts = new()
        {
            Node = Node,
            Jobs = jobs,
            Rollbacks = rollbacks,
            Replays = new(Node, Storage, Outputs.Watermarks, new(), []),
            Effects = effects,
            Outputs = Outputs,
            Topics = Topics,
            Store = Store,
            Signer = _signer,
            Connections = connections,
            Dialer = new(
                outside, null, new LocalGreeting(_signer.Self, "", 1),
                new([], null, isOpen: false), options, clock),
            KnownPeers = new(options.DataDirectory),
            Queries = outside,
            Damaged = new(Warnings),
            Offers = outside,
        };
        Trust = new(
            Node, Storage, Outputs.Events, Outputs.Facts, Outputs.Status, Outputs.Watermarks,
            Topics, Publisher, null!, null);
        var reader = new GroupTopicReader(incoming, Outputs.Watermarks);
        var letters = new GroupDeadLetters(
            Node, jobs, Storage, Topics, null!, Publisher, reader, Outputs.Watermarks,
            new(Node, Topics, conditions, peers));
        var directory = new GroupDirectory(Node, jobs, Storage.Store, Topics, letters);
        var groups = new GroupMachine(machine => new(
            machine, Node, effects, _signer, Topics, directory, reader, letters, conditions, peers,
            shared: null));
        Parts = Parts with { FeatureMachines = [groups] };
    }

    private protected TrustService Trust { get; }

    private protected NodeContext Node { get; }

    private protected LoggedWarnings Warnings { get; } = new();

    private protected IEntryStore Store { get; } =
        DispatchProxy.Create<IEntryStore, ScriptedStore>();

    private protected StoreAccess Storage { get; }

    private protected NodeProblems Problems { get; }

    private protected NodeOutputs Outputs { get; }

    private protected CarriedTopics Topics { get; } = new();

    private protected SupervisedMachines Machines { get; }

    private protected MachineCalls Calls { get; }

    private protected Publisher Publisher { get; }

    /// <summary>A test may replace a part before it starts the first actor.</summary>
    private protected ActorParts Parts { get; set; }

    private protected SignalRouter Router => Parts.Effects.Router;

    private protected NodeLifecycle Lifecycle =>
        field ??= new(new(Patience), new(TimeProvider.System, Warnings), Node.Time, Warnings);

    private protected NodeActors NodeActors => field ??= new(Sys, Machines, Parts);

    /// <summary>Starts the real actor of a state machine.</summary>
    private protected Task StartAsync(MachineId id)
    {
        var machine = Machines.Add(id);
        NodeActors.Supervisor.Tell(machine);
        return machine.Started.Task.WaitAsync(Patience);
    }

    /// <summary>Lists the topic <see cref="News"/>, without starting its actor.</summary>
    private protected async Task JoinAsync()
    {
        await Store.JoinAsync(News, null, default);
        await Topics.AddAsync(News, () => Task.CompletedTask);
        Topics.Note(new(News.Id, News.Name));
    }

    /// <summary>Returns a probe that gets the signals for a state machine.</summary>
    private protected TestProbe ProbeAs(MachineId id)
    {
        var probe = CreateTestProbe();
        Router.Add(id, probe, new(1, Sys.EventStream));
        return probe;
    }

    /// <summary>Adds a session with <see cref="Peer"/>, without starting its actor.</summary>
    private protected NewSession Connect(IActorRef remote) =>
        Parts.Connections.AddDialed(ConnectionToPeer(), "peer:1", remote);

    private protected Association ConnectionToPeer() =>
        new(Parts.Dialer, 1, new SilentConnection(), RemoteAddress.Of(Peer, "", 2), isMember: false)
        {
            Allowance = Parts.Dialer.Counts.Enter(Peer, false, out _)!,
            IsAccepted = false,
        };

    /// <summary>Waits for the first message of a type, and drops those before it.</summary>
    private protected static T Next<T>(TestProbe probe, Func<T, bool>? matches = null) =>
        (T)probe.FishForMessage(m => m is T found && (matches?.Invoke(found) ?? true));

    /// <summary>Waits until an actor sets a timer.</summary>
    private protected ProbedTime.Timer ExpectTimer(TimeSpan? delay = null) =>
        Next<ProbedTime.Timer>(_timers, timer => delay is null || timer.Delay == delay);

    /// <summary>Makes a state machine fail, and waits until its next generation runs.</summary>
    private protected Task RestartAsync(MachineId id) => ExpectRestartAsync(() =>
        Router.TellOne(id, new Signal.ForeignFrame(SomeLink))); // Only a session expects this.

    /// <summary>Waits until an action has caused a restart, and the new generation runs.</summary>
    private protected async Task ExpectRestartAsync(Action fail)
    {
        var witness = ProbeAs(new MachineId.Session(new(long.MaxValue)));
        fail();
        Next<Signal.ResendState>(witness);
        await AwaitAssertAsync(() => Assert.Empty(Machines.Faults));
    }

    /// <summary>Replaces the next call of one of the store's methods.</summary>
    private protected void OnNextCall(string method, Func<Func<object?>, object?> replacement) =>
        ((ScriptedStore)Store).Script[method] = replacement;

    protected override void AfterAll()
    {
        _stopping.Cancel();
        base.AfterAll();
    }

    /// <summary>The test actor gets this when the node dials.</summary>
    private protected sealed record Dialed(string Address);

    private sealed class SilentConnection : IConnection
    {
        public Did Peer => ActorTestKit.Peer;

        public string RemoteAddress => "peer:1";

        public ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop) => default;

        public ValueTask SendAsync(IReadOnlyList<OutboundFrame> frames, CancellationToken stop) =>
            default;

        public ValueTask DisposeAsync() => default;
    }

    /// <summary>Tells the test actor what the actors ask of the network and the tracer.</summary>
    private sealed class Outside(IActorRef test) : ITransport, IEntryQueries, IOfferedTopics
    {
        public Task<IListener> ListenAsync(string address, CancellationToken stop) =>
            throw new NotSupportedException();

        public Task<IConnection> DialAsync(string address, CancellationToken stop)
        {
            test.Tell(new Dialed(address));
            throw new TransportException("nobody is there");
        }

        public Task AnswerAsync(Link link, GossipMessage.EntryQuery query)
        {
            test.Tell(query);
            return Task.CompletedTask;
        }

        public void Take(Link link, long request, EntryTrace trace) => test.Tell(trace);

        public Task<bool> JoinOfferedAsync(Did sender, GossipMessage.PolicyOffer offer) =>
            Task.FromResult(false);
    }

    private sealed class NoPeers : IPeerExpectations
    {
        public bool HasBootstrap => false;

        public bool DiscoversPeers => false;

        public bool KnowsOrSeeksPeers => false;

        public bool CanHaveOlderMembers => false;

        public bool AwaitsMembers => false;

        public bool HasOnlySeatedMembers => false;

        public bool ExpectsOwnEntries(bool isRestored, bool isInDoubt) => false;
    }
}
