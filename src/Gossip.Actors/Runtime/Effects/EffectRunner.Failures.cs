using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>What state machines need when they start, and what follows when they fail.</summary>
internal sealed partial class EffectRunner
{
    private volatile Signal.PeerRestrictions? _restrictions;

    /// <summary>Peers that get no session, or are asked last.</summary>
    public Signal.PeerRestrictions Restrictions => _restrictions ?? Signal.PeerRestrictions.None;

    /// <summary>
    /// Signals that a new state machine needs before it gets changes from the others. After a
    /// restart the others also resend their state.
    /// </summary>
    public IEnumerable<Signal> FactsFor(MachineId id) => id switch
    {
        MachineId.VersionVectors or MachineId.Session or MachineId.Retention => _topics.Carried,
        MachineId.Topic or MachineId.PeerBook or MachineId.AntiEntropy =>
            _restrictions is { } restrictions ? [restrictions] : [],
        _ => [],
    };

    /// <summary>
    /// Called when a state machine starts. Announces a topic before any signal about it, and shares
    /// it with nobody until its replica tells who may read it: peers then forget the mesh links and
    /// lanes that they agreed on with the replica before.
    /// </summary>
    public void OnStarting(MachineId id)
    {
        if (id is MachineId.Topic(var topic))
        {
            Router.Tell(new Signal.TopicCarried(topic, _topics.NameOf(topic))
            {
                Readers = ReadAccess.Nobody,
            });
        }
    }

    /// <summary>
    /// Called when a state machine failed, or could not be created: fails the calls that wait.
    /// </summary>
    public void OnFailed(SupervisedMachine machine, Exception fault, bool isNews)
    {
        _outputs.Status.CountRestart();
        if (isNews)
        {
            // A refusal by the store is no bug, so its stack trace is not logged.
            _logger.ActorFailed(
                machine.Id.ToString(), fault.Message, fault is StoreException ? null : fault);
        }

        machine.Fault = fault is StoreException ? fault.Message : $"{machine.Id}: {fault.Message}";
        machine.Started.TrySetException(fault);
        _outputs.Calls.FailAll(machine.Id, CallErrors.Of(fault));
    }

    /// <summary>Handles an undeliverable signal: returns received bytes, and fails calls.</summary>
    public void OnUndeliverable(Signal signal)
    {
        switch (signal)
        {
            case Signal.Received(var link, _, var message, var bytes):
                var dropped = $"{link}: {message.GetType().Name} dropped";
                ConnectionTable.GiveBack(link, bytes);
                Reports.Exceed(LimitKind.Mailbox, 1, dropped);
                _outputs.Status.Refuse(RefusalCode.QueueFull, dropped);
                break;
            case Signal.Called { Call: var call }:
                _outputs.Calls.Fail(call, CallErrors.Busy);
                break;
            case Signal.SyncAsked(var call, _, _):
                _outputs.Calls.Fail(call, CallErrors.Busy);
                break;
        }
    }

    /// <summary>Keeps the facts that state machines get when they start.</summary>
    private void Keep(Signal signal)
    {
        if (signal is Signal.TopicCarried carried)
        {
            _topics.Note(carried);
        }
        else if (signal is Signal.PeerRestrictions restrictions)
        {
            _restrictions = restrictions;
        }
    }
}
