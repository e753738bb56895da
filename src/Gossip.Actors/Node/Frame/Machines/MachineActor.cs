using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>
/// An Akka actor that runs one pure state machine: passes it one signal at a time, and performs the
/// effects that it returns. An exception of the state machine ends the actor, and the supervisor
/// decides.
/// </summary>
internal abstract class MachineActor : UntypedActor, IWithTimers
{
    private readonly Outbox _outbox = new();
    private readonly OwedBytes _owed = new();

    /// <summary>Ends the timers, which hold this actor and all that it refers to.</summary>
    private readonly CancellationTokenSource _stopped = new();

    protected MachineActor(MachineId id, NodeContext node, EffectRunner effects) =>
        (Id, Node, Effects, Ref) = (id, node, effects, Self);

    public ITimerScheduler Timers { get; set; } = null!;

    protected MachineId Id { get; }

    protected IActorRef Ref { get; }

    /// <summary>The state machine; null until it is created.</summary>
    protected IStateMachine? StateMachine { get; set; }

    /// <summary>The error that ended the previous state machine, if there was one.</summary>
    protected virtual Exception? LastFault => null;

    protected NodeContext Node { get; }

    protected EffectRunner Effects { get; }

    /// <summary>Akka's queue of this actor, to read how many messages wait.</summary>
    protected static SignalQueue Queue => (SignalQueue)((ActorCell)Context).Mailbox!.MessageQueue;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Signal signal when StateMachine is null:
                Effects.Undeliverable.Handle(signal, LastFault);
                break;
            case Signal signal:
                Take(signal);
                break;
            case Awaited awaited when StateMachine is null:
                Effects.Undeliverable.Fail(awaited.Call, LastFault);
                break;
            case Awaited awaited:
                Take(awaited.Signal);
                Effects.Calls.Answer(awaited.Call, true);
                break;
            case Due { Asker: { } asker } when asker != StateMachine:
                // A reload has replaced the state machine that asked for it.
                break;
            case Due due when due.For == this && due.At > Node.Now.Elapsed:
                TellLater(due.At - Node.Now.Elapsed, due.Signal);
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
        HandOff.Release(); // An actor that the previous step woke must not wait for this one.
        _owed.Note(signal);
        using (CpuProfile.Measure(StageOf(signal)))
        {
            var now = Node.Now;
            StateMachine!.Handle(AddFacts(signal, now), now, _outbox);
            foreach (var effect in _outbox.Drain())
            {
                _owed.Note(effect);
                Perform(effect);
            }
        }
    }

    /// <summary>
    /// Lets the state machine learn what the rest of the node knows, directly before a step. An
    /// override returns the signal with those facts, or passes them to <see cref="Inform"/>.
    /// </summary>
    protected virtual Signal AddFacts(Signal signal, ClockReading now) => signal;

    /// <summary>Passes a signal that only states facts for the step that follows.</summary>
    protected void Inform(Signal facts, ClockReading now) =>
        StateMachine!.Handle(facts, now, _outbox);

    /// <summary>
    /// Performs an effect on the actor's turn, without waiting. An override performs the effects
    /// that only its state machine causes, and passes the others on.
    /// </summary>
    protected virtual void Perform(Effect effect)
    {
        if (effect is Effect.After(var delay, var signal))
        {
            TellLater(delay, signal);
        }
        else if (!Effects.TryPerform(effect))
        {
            Run(AnswerFromStoreAsync(effect));
        }
    }

    /// <summary>The stage of the CPU profile in which a signal is counted.</summary>
    protected virtual Stage StageOf(Signal signal) => Stage.Ledger;

    /// <summary>Watches an asynchronous effect; an exception ends this state machine.</summary>
    protected void Run(Task effect) => _ = RunAsync(effect);

    /// <summary>Performs an effect on the store, and returns its answer if it has one.</summary>
    protected Task<Signal?> AskStoreAsync(Effect effect) =>
        Effects.AskStoreAsync(effect, _stopped.Token);

    /// <summary>Delivers the answer to an effect. Thread-safe.</summary>
    protected void Answer(Signal signal) =>
        Ref.Tell(new Due(this, default, signal), ActorRefs.NoSender);

    /// <summary>
    /// Ends this state machine, because an effect cannot be performed. Thread-safe.
    /// </summary>
    protected void Fail(Exception reason) => Ref.Tell(new Failed(this, reason), ActorRefs.NoSender);

    /// <summary>Returns received bytes that are not stored yet, also after a fault.</summary>
    protected override void PostStop()
    {
        _stopped.Cancel();
        ReturnOwedBytes();
    }

    /// <summary>Call it when the state machine has ended.</summary>
    protected void ReturnOwedBytes()
    {
        foreach (var debt in _owed.Debts.ToArray())
        {
            _owed.Note(debt);
            Perform(debt);
        }
    }

    /// <summary>
    /// Sends this actor a signal after a delay, never early: a state machine that finds nothing due
    /// would wait for ever. Akka's timers are too coarse: in the node's own system a tick is 100
    /// ms, since one of 10 ms, Akka's default, takes 2 % of a core from an idle node.
    /// </summary>
    private void TellLater(TimeSpan delay, Signal signal) =>
        _ = TellAsync(new(this, Node.Now.Elapsed + delay, signal, StateMachine), delay);

    private async Task TellAsync(Due due, TimeSpan delay)
    {
        // Timers count whole milliseconds, up to weeks. What comes early waits again.
        var wait = Math.Clamp(Math.Ceiling(delay.TotalMilliseconds), 1, int.MaxValue);
        await Task.Delay(TimeSpan.FromMilliseconds(wait), Node.Time, _stopped.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_stopped.IsCancellationRequested)
        {
            HandOff.Run(timer => Ref.Tell(timer, ActorRefs.NoSender), due);
        }
    }

    private async Task AnswerFromStoreAsync(Effect effect)
    {
        var asker = StateMachine;
        if (await AskStoreAsync(effect).ConfigureAwait(false) is { } answer)
        {
            Ref.Tell(new Due(this, default, answer, asker), ActorRefs.NoSender);
        }
    }

    private async Task RunAsync(Task effect)
    {
        try
        {
            await effect.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (Node.Stopping.IsCancellationRequested)
        {
            // A shutdown is no fault of the actor.
        }
#pragma warning disable CA1031 // Not swallowed: the supervisor decides about the actor.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
    }

    /// <summary>A signal whose sender waits until its effects have been performed.</summary>
    public sealed record Awaited(Signal Signal, CallId Call) : IDeadLetterSuppression;

    /// <summary>An answer or a timer, for the one state machine that asked for it.</summary>
    private sealed record Due(
        MachineActor For, TimeSpan At, Signal Signal, IStateMachine? Asker = null)
        : IDeadLetterSuppression;

    private sealed record Failed(MachineActor For, Exception Reason);
}
