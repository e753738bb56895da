using Akka.Actor;
using Akka.Persistence;
using Google.Protobuf;
using Gossip.Actors.Diagnostics;
using ActorEvent = Gossip.Actors.Wire.Proto.ActorEvent;
using ActorMessagePlace = Gossip.Actors.Wire.Proto.ActorMessagePlace;
using ActorSnapshot = Gossip.Actors.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Runtime;

/// <summary>Snapshots and events of a topic actor.</summary>
internal sealed partial class TopicActorFeed
{
    private TopicActorMessage.Save? _saving;
    private readonly List<TaskCompletionSource> _awaiting = [];
    private TaskCompletionSource? _persisting;
    private long _savedAt;
    private long _savedEvents;

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _persisting?.TrySetException(EventRefused(cause));
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        _persisting?.TrySetException(EventRefused(cause));

    private static GossipException EventRefused(Exception cause) => new(
        "actor-event", $"An event of a topic actor is not kept: {cause.Message}", cause);

    private void SaveIfDue()
    {
        if (_progress.Position == _last.Position
            && Math.Max(_last.Position - _savedAt, LastSequenceNr - _savedEvents)
                >= _node.Options.Sizes.ActorSnapshotEvery)
        {
            Save();
        }
    }

    /// <summary>
    /// Starts a snapshot, unless the actor has not received all its events yet: a snapshot replaces
    /// them all.
    /// </summary>
    private bool Save()
    {
        if (!_hasState || _saving is not null || _events.Count > 0)
        {
            return false;
        }

        _saving = _last;
        _actor.Tell(_last);
        return true;
    }

    /// <summary>Saves a snapshot before retention removes entries, unless it is new.</summary>
    private void Save(TopicActorMessage.SaveNow asked)
    {
        if (_saving is not null || (_savedAt != _last.Position && Save()))
        {
            _awaiting.Add(asked.Done);
        }
        else
        {
            asked.Done.TrySetResult();
        }
    }

    private void Keep(TopicActorMessage.Saved saved)
    {
        _savedEvents = LastSequenceNr;
        if (saved.State is not { } state)
        {
            if (!_isRunning)
            {
                throw new TopicActorFault(null, new InvalidOperationException(
                    $"Its state cannot be saved: {saved.Refusal}"));
            }

            EndSave();
            return;
        }

        SaveSnapshot(new ActorSnapshot
        {
            Version = SnapshotFormat.Version,
            Position = (ulong)saved.Asked.Position,
            Entry = ByteString.CopyFrom(saved.Asked.Id.Hash.ToArray()),
            TakenBack = (ulong)_past.History.TakenBack,
            Forgotten = (ulong)_past.History.Forgotten,
            Skipped = { _progress.Skipped.Select(p => (ulong)p) },
            SkippedMessages =
            {
                _progress.SkippedMessages.Select(message => new ActorMessagePlace
                {
                    Position = (ulong)message.Position,
                    Index = (uint)message.Index,
                }),
            },
            Shape = { saved.Shape.ToDictionary() },
            State = UnsafeByteOperations.UnsafeWrap(state),
        }.ToByteArray());
    }

    private void EndSave(SaveSnapshotSuccess saved)
    {
        // Akka's in-memory store takes "up to 0" for all snapshots.
        // See tests/upstream/akka-snapshots-before-the-first.sh.
        if (saved.Metadata.SequenceNr > 1)
        {
            DeleteSnapshots(new(saved.Metadata.SequenceNr - 1));
        }

        EndSave();
    }

    private void EndSave(SaveSnapshotFailure failure)
    {
        _node.Logger.SnapshotFailed(_progress.Registration.Name, failure.Cause.Message);
        if (!_isRunning)
        {
            throw failure.Cause;
        }

        EndSave();
    }

    /// <summary>Ends a snapshot. After a failure the next is due no sooner.</summary>
    private void EndSave()
    {
        _savedAt = _saving?.Position ?? _savedAt;
        _saving = null;
        _awaiting.ForEach(done => done.TrySetResult());
        _awaiting.Clear();
        if (_isRunning)
        {
            SaveIfDue();
            Rest();
        }
        else
        {
            Run();
        }
    }

    private void Keep(TopicActorMessage.Persist persist)
    {
        if (_events.Count > 0)
        {
            persist.Done.SetException(EventRefused(new InvalidOperationException(
                "it has not had all of its earlier events yet")));
            return;
        }

        _persisting = persist.Done;
        var kept = new ActorEvent
        {
            Position = (ulong)persist.Position,
            Type = persist.Payload.Headers[0].Value,
            Data = UnsafeByteOperations.UnsafeWrap(persist.Payload.Data),
        };
        Persist(kept.ToByteArray(), written =>
        {
            _ = AnswerAsync(
                _node.Actors.ConfirmEventAsync(PersistenceId, LastSequenceNr), persist.Done, Self);
            SaveIfDue();
        });
    }

    /// <summary>Answers when the event is durable. A failure restarts the feed.</summary>
    private static async Task AnswerAsync(Task durable, TaskCompletionSource done, IActorRef feed)
    {
        await durable.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (durable.IsCompletedSuccessfully)
        {
            done.TrySetResult();
            return;
        }

        var refusal = EventRefused(durable.Exception?.InnerException ?? new TimeoutException());
        feed.Tell(new Status.Failure(refusal), ActorRefs.NoSender);
        done.TrySetException(refusal);
    }

    /// <summary>Stops the actor if asked to, after its current entry and a last snapshot.</summary>
    private void Rest()
    {
        if (_isStopping && !_isBusy && _saving is null
            && ((_savedAt, _savedEvents) == (_last.Position, LastSequenceNr) || !Save()))
        {
            Context.Stop(Self);
        }
    }
}
