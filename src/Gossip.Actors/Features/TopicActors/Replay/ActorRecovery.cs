using Akka.Persistence;
using Google.Protobuf;
using Gossip.Actors.Features.TopicActors.Failures;
using Microsoft.Extensions.Logging;
using ActorEvent = Gossip.Actors.Protocol.Wire.Proto.ActorEvent;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Decides from which state one instance of a topic actor begins: a rewind point, a checkpoint, the
/// stored snapshot, that of release 228347b, or none. Holds the events that follow this state.
/// </summary>
internal sealed class ActorRecovery(
    TopicActorProgress progress, TopicActorBeginning beginning, ILogger logger)
{
    private readonly Queue<(long Number, ActorEvent Event)> _events = [];
    private string? _unreadable;

    /// <summary>The snapshot with which the actor begins; null if there is none.</summary>
    public ActorSnapshot? Snapshot { get; private set; }

    /// <summary>The history from which the actor's state is built.</summary>
    public SnapshotCheck.Past Past { get; set; } = null!;

    /// <summary>The history of the topic when the instance began.</summary>
    public DeliveryHistory History { get; private set; } = null!;

    /// <summary>Whether the actor has not received all of its stored events yet.</summary>
    public bool HasEvents => _events.Count > 0;

    public void Recall(SnapshotOffer offer)
    {
        try
        {
            Snapshot = ActorSnapshot.Parser.ParseFrom((byte[])offer.Snapshot);
            Snapshot.Events = (ulong)offer.Metadata.SequenceNr;
            progress.RecallSkips(Snapshot);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidCastException)
        {
            _unreadable = $"its snapshot cannot be read ({e.Message})";
        }
    }

    public void Recall(ActorEvent recalled, long number)
    {
        if (recalled.Type.Length == 0)
        {
            progress.RecallSkip(recalled);
        }
        else
        {
            _events.Enqueue((number, recalled));
        }
    }

    /// <summary>Prefers a rewind point or a checkpoint to the stored snapshot.</summary>
    /// <param name="lastEvent">The number of the last stored event.</param>
    public void ChooseSnapshot(long lastEvent)
    {
        Snapshot = beginning.IsAnew ? beginning.From
            : progress.Checkpoint is { } checkpoint && checkpoint.Events <= lastEvent
                ? checkpoint.ToSnapshot()
            : Snapshot;
        while (_events.TryPeek(out var first) && first.Number <= (long?)Snapshot?.Events)
        {
            _events.Dequeue();
        }
    }

    /// <summary>Returns why the chosen state does not fit the topic, or null.</summary>
    /// <exception cref="PastLostException">A replay must not replace that state.</exception>
    public string? Check(SnapshotCheck.Past past)
    {
        SnapshotFormat.Check(Snapshot);
        (Past, History) = (past, past.History);
        progress.Skipped = progress.Skipped.Union(past.Former?.Skipped ?? []);
        if (_unreadable is not null)
        {
            // It is unknown where its history began, so it needs a log from which nothing was
            // removed.
            BeganAfter(forgotten: 0);
            return _unreadable;
        }

        if (past.Former?.Snapshot is { } former)
        {
            return former.Refusal is { } refusal ? RefuseFormer(refusal) : null;
        }

        BeganAfter((long?)Snapshot?.Forgotten ?? History.Forgotten);
        return past.Refusal;
    }

    /// <summary>Returns the message that gives the actor the chosen state.</summary>
    public TopicActorMessage.Begin Begin() =>
        Past.Former?.Snapshot is { } former
            ? new(null, former.Position, Past.Last ?? default) { Former = former.State }
        : Snapshot is { } snapshot
            ? new(ActorCheckpoint.StateIn(snapshot), (long)snapshot.Position, Past.Last ?? default)
        : new(null, 0, default);

    /// <summary>Returns why the actor has not accepted the state, or null.</summary>
    /// <exception cref="PastLostException">A replay cannot rebuild the state.</exception>
    public string? Check(TopicActorMessage.Begun begun)
    {
        var former = Past.Former?.Snapshot;
        if (begun.Refusal is { } refusal)
        {
            return former is null ? refusal : RefuseFormer(refusal);
        }

        if (former is not null)
        {
            // The state includes the entries that were removed, so no later replay of the
            // remaining entries may replace it.
            BeganAfter(forgotten: 0);
            logger.FormerStateRestored(progress.Registration.Name, former.Position);
        }
        else if (Snapshot is null && begun is { HasState: true, NeedsWholePast: true }
            && Past.History.Forgotten > beginning.Forgotten)
        {
            throw new PastLostException(
                "Its snapshot can no longer be used, and a replay cannot rebuild the state because "
                + "retention has deleted entries. The snapshot is kept. Reason: "
                + $"{beginning.Refusal?.TrimEnd('.')}.");
        }

        return null;
    }

    /// <summary>Returns how the actor begins again without its snapshot.</summary>
    /// <exception cref="SkippedMessagesLostException">A rewind has become impossible.</exception>
    public TopicActorBeginning Anew(string reason, bool isRunning)
    {
        logger.ActorReplays(progress.Registration.Name, reason);
        if (!isRunning && beginning.From is not null && History.Forgotten > beginning.Forgotten)
        {
            // Only the rewind point is unusable, so the stored state need not be given up.
            throw new SkippedMessagesLostException(beginning.Refusal!);
        }

        return new(IsAnew: true, Past.History.Forgotten)
        {
            Refusal = reason,
            Unknown = progress.Checkpoint?.Unknown
                ?? (beginning.IsAnew ? beginning.Unknown : Snapshot?.Unknown),
        };
    }

    /// <summary>Removes and returns the next event from before this position, if any.</summary>
    public Payload? TakeEventBefore(long position)
    {
        if (!_events.TryPeek(out var next) || (long)next.Event.Position >= position)
        {
            return null;
        }

        _events.Dequeue();
        return new(
            next.Event.Data.Memory,
            [KeyValuePair.Create(MessageTypes.ContentType, next.Event.Type)]);
    }

    /// <summary>Records how many entries had been removed when the state was begun.</summary>
    private void BeganAfter(long forgotten) =>
        Past = Past with { History = Past.History with { Forgotten = forgotten } };

    /// <summary>Rebuilds the state by a replay if all entries are left; parks otherwise.</summary>
    private string RefuseFormer(string reason)
    {
        var refusal = $"snapshot of Gossip 228347b cannot be used: {reason.TrimEnd('.')}";
        if (Past.History.Forgotten > 0)
        {
            throw new PastLostException(
                $"Its {refusal}. A replay cannot rebuild the state, because retention has removed "
                + "entries. The snapshot is kept; see docs/reference/from-0.5.md.");
        }

        return $"its {refusal}";
    }
}
