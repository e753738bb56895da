using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// An Akka actor that runs one pure state machine: passes it one signal at a time, and performs the
/// effects that it returns. An exception of the state machine ends the actor, and the supervisor
/// decides.
/// </summary>
internal abstract class MachineActor : UntypedActor, IWithTimers
{
    private readonly EffectRunner _node;
    private readonly Outbox _outbox = new();
    private readonly OwedBytes _owed = new();

    /// <summary>Ends the timers, which hold this actor and all that it refers to.</summary>
    private readonly CancellationTokenSource _stopped = new();

    protected MachineActor(MachineId id, EffectRunner node) => (Id, _node, Ref) = (id, node, Self);

    public ITimerScheduler Timers { get; set; } = null!;

    public MachineId Id { get; }

    /// <summary>
    /// Counts the state machines that were made under this id; the store refuses older ones.
    /// </summary>
    public virtual long Generation => 1;

    public bool IsStopped => _stopped.IsCancellationRequested;

    protected IActorRef Ref { get; }

    /// <summary>The state machine; null until it is created.</summary>
    protected IStateMachine? StateMachine { get; set; }

    protected EffectRunner Node => _node;

    /// <summary>Akka's queue of this actor, to read how many messages wait.</summary>
    protected static SignalQueue Queue => (SignalQueue)((ActorCell)Context).Mailbox!.MessageQueue;

    /// <summary>
    /// Sends this actor a signal after a delay, never early: a state machine that finds nothing due
    /// would wait for ever. Akka's timers are too coarse: in the node's own system a tick is 100
    /// ms, since one of 10 ms, Akka's default, takes 2 % of a core from an idle node.
    /// </summary>
    public void TellLater(TimeSpan delay, Signal signal) =>
        _ = TellAsync(new(this, _node.Clock.Now.Elapsed + delay, signal), delay);

    /// <summary>Delivers the answer to an effect. Thread-safe.</summary>
    public void Answer(Signal signal) =>
        Ref.Tell(new Due(this, default, signal), ActorRefs.NoSender);

    /// <summary>
    /// Ends this state machine, because an effect cannot be performed. Thread-safe.
    /// </summary>
    public void Fail(Exception reason) => Ref.Tell(new Failed(this, reason), ActorRefs.NoSender);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Signal signal when StateMachine is null:
                _node.OnUndeliverable(signal);
                break;
            case Signal signal:
                Take(signal);
                break;
            case Awaited awaited when StateMachine is null:
                _node.Calls.Fail(awaited.Call, CallErrors.Busy);
                break;
            case Awaited awaited:
                Take(awaited.Signal);
                _node.Calls.Answer(awaited.Call, true);
                break;
            case Due due when due.For == this && due.At > _node.Clock.Now.Elapsed:
                TellLater(due.At - _node.Clock.Now.Elapsed, due.Signal);
                break;
            case Due due when due.For == this:
                Take(due.Signal);
                break;
            case Failed failed when failed.For == this:
                ExceptionDispatchInfo.Throw(failed.Reason);
                break;
            case Due or Failed:
                // It belongs to the previous state machine.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected void Take(Signal signal)
    {
        _owed.Note(signal);
        using (CpuProfile.Measure(StageOf(signal)))
        {
            StateMachine!.Handle(signal, _node.Clock.Now, _outbox);
            foreach (var effect in _outbox.Drain())
            {
                _owed.Note(effect);
                _node.Perform(this, effect);
            }
        }
    }

    /// <summary>Returns received bytes that are not stored yet, also after a fault.</summary>
    protected override void PostStop()
    {
        _stopped.Cancel();
        foreach (var debt in _owed.Debts)
        {
            _node.Perform(this, debt);
        }
    }

    private async Task TellAsync(Due due, TimeSpan delay)
    {
        // Timers count whole milliseconds, up to weeks. What comes early waits again.
        var wait = Math.Clamp(Math.Ceiling(delay.TotalMilliseconds), 1, int.MaxValue);
        await Task.Delay(TimeSpan.FromMilliseconds(wait), _node.Clock.Time, _stopped.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!IsStopped)
        {
            Ref.Tell(due, ActorRefs.NoSender);
        }
    }

    private Stage StageOf(Signal signal) => Id switch
    {
        MachineId.Topic => Stage.Topic,
        MachineId.Session => signal is Signal.Frame ? Stage.Decode : Stage.Encode,
        _ => Stage.Ledger,
    };

    /// <summary>A signal whose sender waits until its effects have been performed.</summary>
    public sealed record Awaited(Signal Signal, CallId Call) : IDeadLetterSuppression;

    /// <summary>An answer or a timer, for the one state machine that asked for it.</summary>
    private sealed record Due(MachineActor For, TimeSpan At, Signal Signal)
        : IDeadLetterSuppression;

    private sealed record Failed(MachineActor For, Exception Reason);
}
