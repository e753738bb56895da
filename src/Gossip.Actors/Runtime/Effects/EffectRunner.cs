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
internal sealed partial class EffectRunner
{
    private readonly IEntryStore _store;
    private readonly NodeOutputs _outputs;
    private readonly CarriedTopics _topics;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();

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
}
