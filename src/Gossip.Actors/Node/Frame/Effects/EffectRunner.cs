namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>
/// Performs the effects that several state machines have in common: signals to each other, credit,
/// answers to callers, reports, and reads from the store. An effect that only one state machine
/// causes is performed by its actor.
/// </summary>
internal sealed class EffectRunner
{
    /// <summary>Wait before a damaged header is read again: as long as a repair takes.</summary>
    private static readonly TimeSpan RepairWait = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly IEntryStore _store;
    private readonly NodeFacts _facts;
    private readonly CarriedTopics _topics;
    private readonly ConnectionTable _connections;

    public EffectRunner(
        NodeContext node, IEntryStore store, NodeOutputs outputs, CarriedTopics topics,
        ConnectionTable connections, IReadOnlyList<IPeerRelations> relations)
    {
        (_node, _store, _topics, _connections) = (node, store, topics, connections);
        (_facts, Calls) = (outputs.Facts, outputs.Calls);
        Reports = new(node, outputs, topics, relations);
        Undeliverable = new(connections, Reports, Calls, topics);
        Router = new(Undeliverable.Handle);
        Direct = new(node, topics, Reports.Exceed);
    }

    public IReadOnlyList<IEffectRecipient> Features { get; init; } = [];

    public DirectRoutes Direct { get; }

    public SignalRouter Router { get; }

    public NodeReports Reports { get; }

    public PendingCalls Calls { get; }

    public UndeliverableSignals Undeliverable { get; }

    /// <summary>Performs an effect without waiting; false if it needs the store.</summary>
    public bool TryPerform(Effect effect)
    {
        switch (effect)
        {
            case Effect.Tell(var signal):
                Keep(signal);
                Router.Tell(signal);
                return true;
            case Effect.Acknowledge(var call, var receipts):
                Calls.Answer(call, receipts);
                return true;
            case Effect.Decline(var call, var code, var reason):
                Calls.Fail(call, new GossipException(code, reason));
                return true;
            case Effect.JoinSchedules or Effect.JoinMemberTopic or Effect.RepublishReturned:
                foreach (var feature in Features)
                {
                    feature.Take(effect);
                }

                return true;
            case Effect.Credit(var link, var bytes):
                _connections.GiveBack(link, bytes);
                return true;
            default:
                return Reports.TryReport(effect);
        }
    }

    /// <summary>
    /// Performs an effect on the store, other than a commit. If an entry is damaged, this waits for
    /// its repair instead of failing, because only a topic that runs can fetch the entry again.
    /// </summary>
    /// <param name="effect">The effect.</param>
    /// <param name="actorStopped">Ends the attempts when the actor that asked has stopped.</param>
    /// <returns>The answer for the state machine, or null if there is none.</returns>
    public async Task<Signal?> AskStoreAsync(Effect effect, CancellationToken actorStopped)
    {
        while (!actorStopped.IsCancellationRequested)
        {
            try
            {
                return await StoreEffects.PerformAsync(_store, effect, _node.Stopping)
                    .ConfigureAwait(false);
            }
            catch (StoreException e) when (e.Entry is not null)
            {
                await Task.Delay(RepairWait, _node.Time, _node.Stopping).ConfigureAwait(false);
            }
            catch (StoreException) when (
                effect is Effect.FollowClock or Effect.RestoreEntry or Effect.ExpirePublishKeys)
            {
                // All are tried again; retention and reading must continue on a full disk.
                return null;
            }
        }

        return null;
    }

    /// <summary>Keeps the facts that state machines get when they start, and jobs need.</summary>
    private void Keep(Signal signal)
    {
        if (signal is Signal.TopicCarried carried)
        {
            _topics.Note(carried);
        }
        else if (signal is Signal.PeerRestrictions restrictions)
        {
            _facts.Restrictions = restrictions;
        }
        else if (signal is Signal.PeerDown or Signal.PeerUp)
        {
            _facts.Contact.Note(signal, _node.Now.Elapsed, _node.Clock.Pauses);
        }
    }
}
