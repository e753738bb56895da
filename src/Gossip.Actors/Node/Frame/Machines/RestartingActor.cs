using Akka.Actor;

namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>
/// Runs a state machine that is restarted after a fault: Akka restarts the actor, which waits with
/// a growing backoff and creates a new generation from the store. The other state machines then
/// resend their state. Until it runs, messages to it are undeliverable.
/// </summary>
internal abstract class RestartingActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects)
    : MachineActor(machine.Id, node, effects)
{
    private readonly TimeSpan _born = node.Now.Elapsed;

    /// <summary>
    /// Counts the state machines that were made under this id, from 1. The store refuses commits of
    /// older ones.
    /// </summary>
    protected long Generation { get; } = ++machine.Generation;

    /// <summary>What this actor remembers through its restarts.</summary>
    protected SupervisedMachine Supervised => machine;

    protected override Exception? LastFault => machine.LastFault;

    /// <summary>
    /// Signals that a new state machine needs before it gets changes from the others.
    /// </summary>
    protected virtual IEnumerable<Signal> InitialSignals => [];

    /// <summary>What logs and the readiness check call the state machine.</summary>
    protected virtual string DisplayName =>
        Id is MachineId.Session ? Id.ToString() : Id.GetType().Name;

    /// <summary>
    /// Whether this generation has shown that earlier faults are over, if it also ran for a while.
    /// </summary>
    protected virtual bool HasWorked => true;

    /// <summary>Creates the state machine, at the first start and after each fault.</summary>
    protected abstract Task<IStateMachine> CreateAsync();

    /// <summary>Called before a new state machine gets its first signal.</summary>
    protected virtual void OnStarting()
    {
    }

    protected override void PreStart()
    {
        Effects.Router.Add(Id, Ref, Queue);
        if (machine.LastFault is null)
        {
            Load();
        }
        else
        {
            Timers.StartSingleTimer(nameof(LoadDue), new LoadDue(), machine.Wait);
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        machine.Wait = machine.Backoff.After(Node.Now.Elapsed - _born);
        if (machine.Wait == RestartBackoff.Min && HasWorked)
        {
            machine.LoggedFaults.Clear();
        }

        var isNews = machine.LoggedFaults.Add(reason.Message);
        machine.LastFault = reason;
        OnFailed(reason, isNews);

        // The children are kept: topic actors restart with their topic.
        PostStop();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LoadDue:
                Load();
                break;
            case Loaded loaded when loaded.By == this:
                Begin(loaded.StateMachine);
                break;
            default:
                base.OnReceive(message);
                break;
        }
    }

    private void Load() => Run(LoadAsync());

    private async Task LoadAsync()
    {
        var made = await CreateAsync().ConfigureAwait(false);
        Ref.Tell(new Loaded(this, made), ActorRefs.NoSender);
    }

    private void Begin(IStateMachine made)
    {
        StateMachine = made;
        OnStarting();
        Take(new Signal.Started());
        foreach (var signal in InitialSignals)
        {
            Take(signal);
        }

        if (Generation > 1)
        {
            Effects.Router.TellAll(id => !id.Equals(Id), new Signal.ResendState());
        }

        machine.Fault = null;
        machine.Started.TrySetResult();
    }

    /// <summary>
    /// Called when the state machine failed, or could not be created: fails the calls that wait.
    /// </summary>
    private void OnFailed(Exception fault, bool isNews)
    {
        Effects.Reports.CountRestart();
        var isOutage = Node.Outage.TryNote(fault);
        if (isNews && !isOutage)
        {
            // A refusal by the store is no bug, so its stack trace is not logged.
            Node.Logger.ActorFailed(
                DisplayName, fault.Message, fault is StoreException ? null : fault);
        }

        machine.Fault = fault is StoreException ? fault.Message : $"{DisplayName}: {fault.Message}";
        if (!machine.StartsAfterOutage || !(isOutage || fault is StoreException { CanPass: true }))
        {
            machine.Started.TrySetException(fault);
        }

        Effects.Calls.FailAll(Id, CallErrors.Of(fault));
    }

    /// <summary>Signals that the wait after a fault has ended.</summary>
    private sealed record LoadDue;

    private sealed record Loaded(RestartingActor By, IStateMachine StateMachine);
}
