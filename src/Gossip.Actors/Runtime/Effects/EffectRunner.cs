using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Threading;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Performs the effects of all state machines: sends, store access, timers, answers to callers.
/// Nothing here waits; an effect that takes time answers with a signal.
/// </summary>
internal sealed class EffectRunner
{
    /// <summary>Wait before a damaged header is read again: as long as a repair takes.</summary>
    private static readonly TimeSpan RepairWait = TimeSpan.FromSeconds(1);

    private readonly IEntryStore _store;
    private readonly NodeOutputs _outputs;
    private readonly CarriedTopics _topics;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();

    private volatile Signal.PeerRestrictions? _restrictions;

    public EffectRunner(
        IEntryStore store, NodeClock clock, NodeOutputs outputs, CarriedTopics topics,
        ILogger logger)
    {
        (_store, Clock, _outputs, _topics, _logger) = (store, clock, outputs, topics, logger);
        Reports = new(outputs, topics, clock, logger);
        Router = new(OnUndeliverable);
    }

    public NodeClock Clock { get; }

    public SignalRouter Router { get; }

    public NodeReports Reports { get; }

    public PendingCalls Calls => _outputs.Calls;

    /// <summary>Cancels timers, and reads of the store, when the node stops.</summary>
    public CancellationToken Stopping => _stop.Token;

    /// <summary>The sessions, set once before the first actor runs.</summary>
    public ConnectionTable ConnectionTable { get; set; } = null!;

    /// <summary>Answers what became of an entry; set once, like the sessions.</summary>
    public EntryTracer Tracer { get; set; } = null!;

    /// <summary>Where known peers are kept; set once, like the sessions.</summary>
    public KnownPeersFile KnownPeers { get; set; } = null!;

    /// <summary>Called before a topic trims entries; set once, like the sessions.</summary>
    public Func<TopicId, Task> BeforeTrim { get; set; } = _ => Task.CompletedTask;

    public Task StopAsync() => _stop.CancelAsync();

    /// <summary>Performs an effect, on the turn of the actor that asked for it.</summary>
    public void Perform(MachineActor actor, Effect effect)
    {
        switch (effect)
        {
            case Effect.Tell(Signal.Trim trim):
                _ = RunAsync(actor, TrimAsync(trim));
                break;
            case Effect.Tell(var signal):
                Keep(signal);
                Router.Tell(signal);
                break;
            case Effect.After(var delay, var signal):
                actor.TellLater(delay, signal);
                break;
            case Effect.Persist(var commit):
                _ = RunAsync(actor, PersistAsync(actor, commit));
                break;
            case Effect.Acknowledge(var call, var receipts):
                _outputs.Calls.Answer(call, receipts);
                break;
            case Effect.Decline(var call, var code, var reason):
                _outputs.Calls.Fail(call, new GossipException(code, reason));
                break;
            case Effect.SyncDone(var call, var results):
                _outputs.Calls.Answer(call, results);
                break;
            case Effect.AnswerQuery(var link, var query):
                _ = RunAsync(actor, Tracer.AnswerAsync(link, query));
                break;
            case Effect.TakeTrace(var link, var request, var trace):
                Tracer.Take(link, request, trace);
                break;
            case Effect.Delivered(var topic, var position):
                // Wakes the topic's readers: see DeliveryWatermarks.
                _outputs.Watermarks.Advance(topic, position);
                break;
            case Effect.ReportRestored(var topic, var name, var entries):
                foreach (var entry in entries)
                {
                    _logger.PayloadsRestored(entry, name);
                }

                _outputs.Watermarks.Disturb(topic);
                break;
            case Effect.ReportPeerHolds(var topic, var log, var link, var holder, var head):
                _outputs.ReplicationAcks.Claim(topic, log, link, holder, head);
                break;
            case Effect.Transmit transmit:
                Transmit(transmit);
                break;
            case Effect.ExtendSendDeadlines:
                ((SessionActor)actor).ExtendSendDeadlines();
                break;
            case Effect.Credit(var link, var bytes):
                ConnectionTable.GiveBack(link, bytes);
                break;
            case Effect.Hangup(var link, var reason) hangup:
                ConnectionTable.Find(link)?.Hangup(reason, hangup.IsSilent);
                break;
            case Effect.Dial(var address):
                ConnectionTable.Dial(address);
                break;
            case Effect.SavePeers(var peers):
                KnownPeers.Save(peers);
                break;
            case Effect.ServePull serve:
                _ = RunAsync(actor, ConnectionTable.ServeAsync(serve, _store));
                break;
            default:
                if (!Reports.TryReport(effect))
                {
                    _ = RunAsync(actor, AskStoreAsync(actor, effect));
                }

                break;
        }
    }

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

    private void Transmit(Effect.Transmit transmit)
    {
        var (id, frame, priority, name) = transmit;
        if (ConnectionTable.Find(id) is not { } link
            || link.Send(new(name, frame), priority, Clock.Now.Elapsed))
        {
            return;
        }

        Reports.CountDropped(link, priority, 1);
        if (priority == SendPriority.Control)
        {
            // After a dropped control message the two sides would disagree about their state.
            link.Hangup("it does not take what it is sent");
        }
    }

    private async Task PersistAsync(MachineActor actor, TopicCommit commit)
    {
        await _outputs.Faults.NoteAsync(commit.Topic, CommitAsync()).ConfigureAwait(false);
        actor.Answer(new Signal.Stored(commit.Topic, commit.Number));

        async Task CommitAsync()
        {
            var generation = actor.Generation;
            await _outputs.Holds.NoteAsync(commit, _store, default).ConfigureAwait(false);
            await _store.CommitAsync(commit, generation, default).ConfigureAwait(false);
        }
    }

    private async Task TrimAsync(Signal.Trim trim)
    {
        await BeforeTrim(trim.Topic).ConfigureAwait(false);
        Router.Tell(trim);
    }

    /// <summary>
    /// Runs an asynchronous effect; an exception ends the actor that asked for it.
    /// </summary>
    private async Task RunAsync(MachineActor actor, Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            // The node stops.
        }
#pragma warning disable CA1031 // Not swallowed: the supervisor decides about the actor.
        catch (Exception e)
#pragma warning restore CA1031
        {
            actor.Fail(e);
        }
    }

    private async Task AskStoreAsync(MachineActor actor, Effect effect)
    {
        try
        {
            if (await AskPastDamageAsync(actor, effect).ConfigureAwait(false) is { } answer)
            {
                actor.Answer(answer is Signal.StorageMeasured measured
                    ? await _outputs.Holds.ApplyAsync(measured, _store, Stopping)
                        .ConfigureAwait(false)
                    : answer);
            }
        }
        catch (StoreException)
            when (effect is Effect.FollowClock or Effect.RestoreEntry or Effect.ExpirePublishKeys)
        {
            // All are tried again; retention and reading must continue on a full disk.
        }
        catch (StoreException e)
            when (effect is Effect.SaveDenylistEntry or Effect.DeleteDenylistEntry)
        {
            // The decision holds until the process ends.
            _logger.ExclusionNotKept(e.Message);
        }
    }

    /// <summary>Waits for a repair, which only a topic that runs can fetch.</summary>
    private async Task<Signal?> AskPastDamageAsync(MachineActor actor, Effect effect)
    {
        while (!actor.IsStopped)
        {
            try
            {
                return await StoreEffects.PerformAsync(_store, effect, Stopping)
                    .ConfigureAwait(false);
            }
            catch (StoreException e) when (e.Entry is not null)
            {
                await Task.Delay(RepairWait, Clock.Time, Stopping).ConfigureAwait(false);
            }
        }

        return null;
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
