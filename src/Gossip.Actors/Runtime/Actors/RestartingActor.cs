using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Runs a state machine that is restarted after a fault: Akka restarts the actor, which waits with
/// a growing backoff and creates a new generation from the store. The other state machines then
/// resend their state. Until it runs, messages to it are undeliverable.
/// </summary>
internal sealed class RestartingActor(SupervisedMachine machine, EffectRunner node)
    : MachineActor(machine.Id, node)
{
    private readonly TimeSpan _born = node.Clock.Now.Elapsed;

    public override long Generation { get; } = ++machine.Generation;

    public static Props Of(SupervisedMachine machine, EffectRunner node) =>
        Props.Create(() => new RestartingActor(machine, node)).WithMailbox(SignalMailbox.Path);

    protected override void PreStart()
    {
        Node.Router.Add(Id, Ref, Queue);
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
        machine.Wait = machine.Backoff.After(Node.Clock.Now.Elapsed - _born);

        // A repeated fault, as on a full disk, is logged once.
        var isNews = machine.Wait == RestartBackoff.Min
            || reason.Message != machine.LastFault?.Message;
        machine.LastFault = reason;
        Node.OnFailed(machine, reason, isNews);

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
            case Attachment(var props, var name):
                // A child that is just ending still has its name.
                Sender.Tell(Context.ActorOf(
                    props, Context.Child(name).IsNobody() ? name : null));
                break;
            case Loaded loaded when loaded.By == this:
                Begin(loaded.StateMachine);
                break;
            default:
                base.OnReceive(message);
                break;
        }
    }

    private void Load() => _ = LoadAsync();

    private async Task LoadAsync()
    {
        try
        {
            var made = await machine.Create(Generation, machine.LastFault).ConfigureAwait(false);
            Ref.Tell(new Loaded(this, made), ActorRefs.NoSender);
        }
#pragma warning disable CA1031 // Not swallowed: the supervisor decides about the actor.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
    }

    private void Begin(IStateMachine made)
    {
        StateMachine = made;
        Node.OnStarting(Id);
        Take(new Signal.Started());
        foreach (var fact in Node.FactsFor(Id))
        {
            Take(fact);
        }

        if (Generation > 1)
        {
            Node.Router.TellAll(id => !id.Equals(Id), new Signal.ResendState());
        }

        machine.Fault = null;
        machine.Started.TrySetResult();
    }

    /// <summary>
    /// Request for a child, which restarts with its parent; the answer is its reference.
    /// </summary>
    public sealed record Attachment(Props Props, string Name);

    /// <summary>Signals that the wait after a fault has ended.</summary>
    private sealed record LoadDue;

    private sealed record Loaded(RestartingActor By, IStateMachine StateMachine);
}
