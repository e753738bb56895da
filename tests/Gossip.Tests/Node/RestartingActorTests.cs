using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Frame.Effects;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Node.Frame.Machines;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Runtime;

/// <summary>
/// A state machine notices nothing of being an Akka actor but its signals, and a fault ends one of
/// them, for a moment.
/// </summary>
[Row("G9")]
public sealed class RestartingActorTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly MachineId AntiEntropy = new MachineId.AntiEntropy();
    private static readonly MachineId.Topic Topic = new(TopicId.OfPublic(new("news")));
    private static readonly Signal.PullDue Due = new(Topic.Id);

    private readonly NodeClock _clock = new(TimeProvider.System);
    private readonly Lines _log = new();
    private readonly CarriedTopics _topics = new();
    private readonly IEntryStore _store = DispatchProxy.Create<IEntryStore, HeldStore>();
    private readonly NodeOutputs _outputs;
    private readonly EffectRunner _node;
    private readonly NodeContext _context;
    private readonly SupervisedMachines _actors;

    public RestartingActorTests()
        : base(NodeSystem.RemotingOf(new()))
    {
        _context = new(new(Some.Author(1), 1, "test", ""), new(), _clock, _log, default);
        _outputs = new(_context);
        _node = new(_context, _store, _outputs, _topics, new(_context, _outputs.Facts), []);
        _actors = new(_node.Router);
    }

    [Fact]
    public async Task Signals_come_in_order_and_others_hear_of_a_start_after_a_fault_alone()
    {
        var restated = new ConcurrentQueue<Signal>();
        await StartAsync(new MachineId.VersionVectors(), signal =>
        {
            if (signal is Signal.ResendState)
            {
                restated.Enqueue(signal);
            }
        });
        await StartAsync(AntiEntropy, signal => TestActor.Tell(signal));
        for (var i = 0; i < 500; i++)
        {
            _node.Router.TellOne(AntiEntropy, new Signal.RoundDue(i));
        }

        ExpectMsg<Signal.Started>(TimeSpan.FromMinutes(1));
        for (var i = 0; i < 500; i++)
        {
            Assert.Equal(i, ExpectMsg<Signal.RoundDue>(TimeSpan.FromMinutes(1)).Round);
        }

        Assert.Empty(restated);
    }

    [Fact]
    public async Task A_machine_that_throws_comes_back_as_a_new_generation()
    {
        var (generations, restated) = (new ConcurrentQueue<(long, string?)>(), 0);
        await StartAsync(new MachineId.VersionVectors(), signal =>
            Interlocked.Add(ref restated, signal is Signal.ResendState ? 1 : 0));
        await StartAsync(AntiEntropy, "rounds", (generation, fault) =>
        {
            generations.Enqueue((generation, fault?.Message));
            return Machine(Fail);
        });
        _node.Router.TellOne(AntiEntropy, Due);

        await UntilAsync(() => Volatile.Read(ref restated) == 1 && !_actors.Faults.Any());
        Assert.Equal([(1, null), (2, "it broke")], generations);
        Assert.Equal(1, _outputs.Status.Counters["restarts"]);
    }

    [Fact]
    public async Task Callers_are_told_when_the_machine_fails_and_while_nobody_is_there()
    {
        await _topics.AddAsync(new(Topic.Id, new("news")), () => Task.CompletedTask);
        using var going = new SemaphoreSlim(0);
        await StartAsync(new MachineId.Topic(Topic.Id), "news", async (generation, _) =>
        {
            if (generation > 1)
            {
                await going.WaitAsync();
            }

            return new Probe(Fail);
        });
        var first = Publish();
        _node.Router.TellOne(Topic, Due);
        Assert.Equal(
            "topic-failed", (await Assert.ThrowsAsync<GossipException>(() => first)).Code);

        var second = Publish();
        Assert.Equal(
            "topic-failed", (await Assert.ThrowsAsync<GossipException>(() => second)).Code);
        Assert.NotEmpty(_actors.Faults);
        going.Release();
        await UntilAsync(() => !_actors.Faults.Any());
    }

    [Fact]
    public async Task A_machine_that_cannot_be_made_says_why_and_is_tried_again()
    {
        var attempts = 0;
        var starting = StartAsync(AntiEntropy, "rounds", (_, _) => ++attempts < 3
            ? throw new InvalidOperationException($"attempt {attempts}")
            : Machine(_ => { }));
        await Assert.ThrowsAsync<InvalidOperationException>(() => starting);
        await UntilAsync(() => !_actors.Faults.Any());
        Assert.Equal(3, attempts);
    }

    /// <summary>A full disk is one line, and no stack trace: it is no fault here.</summary>
    [Fact]
    public async Task What_goes_wrong_again_and_again_is_logged_once()
    {
        var attempts = 0;
        var starting = StartAsync(AntiEntropy, "rounds", (_, _) => ++attempts < 4
            ? throw new StoreException(StoreFault.Full, "No room is left.")
            : Machine(_ => { }));
        await Assert.ThrowsAsync<StoreException>(() => starting);
        await UntilAsync(() => !_actors.Faults.Any());
        Assert.EndsWith(
            "shortly: No room is left.", Assert.Single(_log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(30)]
    [InlineData(250)]
    public async Task A_timer_comes_back_as_a_signal_and_not_early(int milliseconds)
    {
        var delay = TimeSpan.FromMilliseconds(milliseconds);
        var (started, due) = (TimeSpan.Zero, new TaskCompletionSource<TimeSpan>());
        await StartAsync(
            AntiEntropy, "rounds", (_, _) => Task.FromResult<IStateMachine>(
                new Probe((signal, outbox) =>
                {
                    if (signal is Signal.Started)
                    {
                        started = _clock.Now.Elapsed;
                        outbox.After(delay, new Signal.RoundDue(1));
                    }
                    else if (signal is Signal.RoundDue)
                    {
                        due.SetResult(_clock.Now.Elapsed);
                    }
                })));
        Assert.True(await due.Task.WaitAsync(TimeSpan.FromSeconds(20)) - started >= delay);
    }

    /// <summary>Both ask the store the same, which answers when the second runs.</summary>
    [Fact]
    public async Task What_an_earlier_generation_asked_for_is_not_told_to_the_next()
    {
        var heard = new ConcurrentQueue<Signal>();
        var asked = 0;
        await StartAsync(AntiEntropy, "rounds", (generation, _) =>
            Task.FromResult<IStateMachine>(new Probe((signal, outbox) =>
            {
                if (signal is Signal.Started)
                {
                    outbox.Add(new Effect.MeasureStorage(Topic.Id));
                    asked++;
                }
                else if (generation > 1)
                {
                    heard.Enqueue(signal);
                }

                Fail(signal);
            })));
        _node.Router.TellOne(AntiEntropy, Due);
        await UntilAsync(() => Volatile.Read(ref asked) == 2);

        // On a thread without a context the answers are told before this returns.
        await Task.Run(((HeldStore)_store).Answer);
        await UntilAsync(() => !heard.IsEmpty);
        Assert.IsType<Signal.StorageMeasured>(Assert.Single(heard));
    }

    private Task StartAsync(
        MachineId id, string name, Func<long, Exception?, Task<IStateMachine>> create)
    {
        var machine = _actors.Add(id);
        Sys.ActorOf(
            MachineProps.Of<Scripted>(() => new(machine, _context, _node, create)), name);
        return machine.Started.Task;
    }

    private Task StartAsync(MachineId id, Action<Signal> handle) =>
        StartAsync(id, id.GetType().Name, (_, _) => Machine(handle));

    private async Task Publish()
    {
        var (call, answer) = _outputs.Calls.Begin<ImmutableArray<Receipt>>(Topic);
        _node.Router.Tell(new Signal.Publish(Topic.Id, call, []));
        await answer.WaitAsync(TimeSpan.FromSeconds(20));
    }

    private static void Fail(Signal signal)
    {
        if (signal is Signal.PullDue)
        {
            throw new InvalidOperationException("it broke");
        }
    }

    private static Task<IStateMachine> Machine(Action<Signal> handle) =>
        Task.FromResult<IStateMachine>(new Probe(handle));

    private static Task UntilAsync(Func<bool> condition) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => "it did not happen");

    private sealed class Scripted(
        SupervisedMachine machine, NodeContext node, EffectRunner effects,
        Func<long, Exception?, Task<IStateMachine>> create)
        : RestartingActor(machine, node, effects)
    {
        protected override Task<IStateMachine> CreateAsync() =>
            create(Generation, Supervised.LastFault);
    }

    private sealed class Probe(Action<Signal, Outbox> handle) : IStateMachine
    {
        public Probe(Action<Signal> handle)
            : this((signal, _) => handle(signal))
        {
        }

        public void Handle(
            Signal signal, ClockReading now, Outbox outbox) => handle(signal, outbox);
    }

    private sealed class Lines : ConcurrentQueue<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, exception) + exception);
    }

    /// <summary>Says how much it holds when the test lets it.</summary>
    public class HeldStore : DispatchProxy
    {
        private readonly TaskCompletionSource<ImmutableArray<Segment>> _answer = new();

        public void Answer() => _answer.SetResult([]);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(IEntryStore.SurveyAsync)
                ? _answer.Task
                : throw new NotSupportedException(targetMethod.Name);
    }
}
