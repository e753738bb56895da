using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Google.Protobuf;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.Replay;
using ActorEvent = Gossip.Actors.Protocol.Wire.Proto.ActorEvent;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Sends a topic actor its state, then one entry at a time, and stores its snapshots and events
/// through Akka.Persistence. A replay puts each event between the same entries as before. Ends when
/// a write fails, like any persistent actor: the supervisor then restarts it from what is durable.
/// </summary>
internal sealed class TopicActorFeed : ReceivePersistentActor
{
    /// <summary>
    /// On a starved processor the database plugins have needed more than three minutes to start.
    /// </summary>
    private static readonly TimeSpan StartTimeMax = TimeSpan.FromMinutes(5);

    private readonly NodeContext _node;
    private readonly ActorPersistence _persistence;
    private readonly TopicActorProgress _progress;
    private readonly TopicActorBeginning _beginning;
    private readonly TopicActorSource _source;
    private readonly ITopicActorHost _host;
    private readonly SnapshotCheck _snapshotCheck;
    private readonly ReplayPlanner _planner;
    private readonly ActorRecovery _recovery;
    private readonly Queue<DeliveredEntry> _page = [];
    private readonly Dictionary<LogId, long> _closed = [];
    private readonly List<TaskCompletionSource> _awaiting = [];

    /// <summary>Ends the wait for a store that fails.</summary>
    private readonly CancellationTokenSource _ending = new();

    /// <summary>The requests for a snapshot that wait for the replay; null once it has ended.
    /// </summary>
    private List<TopicActorMessage.SaveNow>? _afterReplay = [];

    private ImmutableArray<LogClosure> _closuresTold = [];
    private IActorRef _actor = ActorRefs.Nobody;
    private TopicActorMessage.Save _last = new(0, default);
    private MessageSelection? _copySelection;
    private HandledSlots _handled = HandledSlots.None;
    private long _goal;
    private long _newestAtRead;
    private long? _retried;
    private int _messages;
    private int _deleting;
    private bool _hasState;
    private bool _isWaitingForSave;
    private bool _isRunning;
    private bool _isBusy = true;
    private bool _isCaughtUp;
    private bool _isStopping;
    private TopicActorMessage.Save? _saving;
    private TaskCompletionSource? _persisting;
    private long _savedAt;
    private long _savedEvents;

    public TopicActorFeed(
        TopicActorParts parts, TopicActorProgress progress, TopicActorBeginning beginning)
    {
        (_node, _persistence, _host) = (parts.Node, parts.Persistence, parts.Host);
        (_progress, _beginning, _retried) = (progress, beginning, progress.Now.FailedAt);
        _planner = new(parts, progress);
        _recovery = new(progress, beginning, _node.Logger);
        var watermarks = parts.Watermarks;
        _source = new(parts.Storage, watermarks, parts.Facts, parts.ReaderWatch, progress.Topic);
        _snapshotCheck = new(parts.Storage, watermarks, progress.Topic, progress.Registration.Name);
        JournalPluginId = ActorPersistence.Journal;
        SnapshotPluginId = ActorPersistence.Snapshots;

        Recover<SnapshotOffer>(_recovery.Recall);
        Recover<byte[]>(
            bytes => _recovery.Recall(ActorEvent.Parser.ParseFrom(bytes), LastSequenceNr));

        Command<TopicActorMessage.Start>(Start);
        Command<SnapshotCheck.Past>(Begin);
        Command<TopicActorMessage.Begun>(Begin);
        Command<TopicActorSource.Page>(Take);
        Command<Moved>(_ => Read());
        Command<TopicActorMessage.Taken>(Advance);
        Command<TopicActorMessage.Persist>(Keep);
        Command<TopicActorMessage.Saved>(Keep);
        Command<TopicActorMessage.SaveNow>(Save);
        Command<SaveSnapshotSuccess>(EndSave);
        Command<SaveSnapshotFailure>(failure => EndFailedSave(failure.Cause));
        Command<DeleteSnapshotsSuccess>(_ => EndDelete());
        Command<DeleteSnapshotsFailure>(_ => EndDelete());
        Command<TopicActorMessage.Stop>(_ =>
        {
            _isStopping = true;
            _ending.Cancel();
            Rest();
        });
        Command<TopicActorMessage.Failed>(
            failure => failure.Cause is not GossipException { Code: GossipErrorCodes.Stopped },
            failure => throw failure.Cause);
        Command<TopicActorMessage.Failed>(_ =>
        {
            _isBusy = false;
            Rest();
        });
    }

    public override string PersistenceId => _progress.PersistenceId;

    public override Recovery Recovery => _beginning.IsAnew
        ? new(SnapshotSelectionCriteria.None)
        : Recovery.Default;

    protected override void PostStop()
    {
        _ending.Cancel();
        _ending.Dispose();
        base.PostStop();
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        if (reason is RecoveryTimedOutException or TimeoutException or OperationCanceledException
            && !_persistence.HasStarted && _node.Now.Elapsed < StartTimeMax)
        {
            Context.Parent.Tell(new TopicActorMessage.SlowStart());
        }
        else
        {
            _persistence.RenewConnections();
            if (!_node.Outage.TryNote(reason))
            {
                base.OnRecoveryFailure(reason, message);
            }
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _persistence.RenewConnections();
        _persisting?.TrySetException(EventRefused(cause));
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        _persistence.RenewConnections();
        if (_persisting?.TrySetException(EventRefused(cause)) != true)
        {
            Self.Tell(new TopicActorMessage.Failed(cause));
        }
    }

    private void Start(TopicActorMessage.Start start)
    {
        (_actor, _persistence.HasStarted) = (start.Actor, true);
        if (_recovery.Snapshot is { } stored)
        {
            (_savedAt, _savedEvents) = ((long)stored.Position, (long)stored.Events);
        }

        _recovery.ChooseSnapshot(LastSequenceNr);
        Skip();
    }

    /// <summary>Stores the decision to skip an entry or a message, before it is skipped.</summary>
    private void Skip()
    {
        if (_beginning.Skipped is { } skipped
            && !_progress.Skips(skipped.Position, skipped.Index))
        {
            var skip = new ActorEvent { Position = (ulong)skipped.Position };
            if (skipped.Index is { } index)
            {
                skip.Index = (uint)index;
            }

            Persist(skip.ToByteArray(), _ =>
            {
                _progress.RecallSkip(skip);
                LookBack();
            });
        }
        else
        {
            LookBack();
        }
    }

    private void LookBack() =>
        LookBackAsync(LastSequenceNr).PipeTo(Self, failure: TopicActorMessage.Failed.Of);

    /// <summary>Nothing may rely on the stored events, or on a skip, before they are durable.
    /// </summary>
    private async Task<SnapshotCheck.Past> LookBackAsync(long lastSequenceNr)
    {
        var snapshot = _recovery.Snapshot;
        await _persistence.ConfirmRecoveredAsync(PersistenceId, lastSequenceNr)
            .ConfigureAwait(false);
        _beginning.Skipped?.Done.TrySetResult();
        return await _snapshotCheck.LookBackAsync(snapshot, _beginning).ConfigureAwait(false);
    }

    private void Begin(SnapshotCheck.Past past)
    {
        if (_recovery.Check(past) is { } refusal)
        {
            Restart(refusal);
            return;
        }

        var begin = _recovery.Begin();
        _handled = HandledSlots.Of(_recovery.Snapshot?.Handled);
        _progress.Reader.StartAt(new(begin.Position, 0));
        (_last, _progress.Position) = (new(begin.Position, begin.Id), begin.Position);
        _savedAt = begin.Former is null ? _savedAt : begin.Position;
        _actor.Tell(begin);
    }

    private void Begin(TopicActorMessage.Begun begun)
    {
        (_hasState, _source.NeedsWholePast) = (begun.HasState, begun.NeedsWholePast);
        _progress.HasSnapshots = begun.HasState;
        _copySelection = begun.HidesCopies ? _host.SelectFirstCopies(_progress.Topic) : null;
        if (_recovery.Check(begun) is { } refusal)
        {
            Restart(refusal);
            return;
        }

        if (_planner.Begin(begun, _recovery, _beginning) is { } rewind)
        {
            Context.Parent.Tell(new TopicActorMessage.Outdated(rewind));
            return;
        }

        // This snapshot records where its history began: it cannot be replayed without entries that
        // are removed later. So it is durable before the first entry is handled.
        if (_recovery.Snapshot is not null || !Save())
        {
            Run();
        }
    }

    private void Run()
    {
        (_isRunning, _isBusy) = (true, false);
        _goal = _source.Newest;
        if (_progress.Now is { State: not TopicActorState.Parked } now)
        {
            _progress.Now = now with { State = TopicActorState.Running, IsWaiting = false };
        }

        Read();
        Rest();
    }

    /// <summary>Restarts the actor without its snapshot, which is not deleted yet.</summary>
    private void Restart(string reason)
    {
        _isBusy = true;
        Context.Parent.Tell(new TopicActorMessage.Outdated(_recovery.Anew(reason, _isRunning)));
    }

    private void Read()
    {
        if (!_isStopping && !_isBusy)
        {
            _isBusy = true;
            _newestAtRead = _source.Newest;
            var past = _recovery.Past;
            _node.StoreWaits
                .RepeatAsync(() => ReadAsync(past), CancellationToken.None, _ending.Token)
                .PipeTo(Self, failure: TopicActorMessage.Failed.Of);
        }
    }

    private async Task<TopicActorSource.Page> ReadAsync(SnapshotCheck.Past past)
    {
        var page = await _source.ReadAsync(_progress.Position, past.History, past.Disturbances)
            .ConfigureAwait(false);
        return _copySelection is null ? page : page with
        {
            NewCopies = await _progress.Copies
                .FindNewAsync(page, _copySelection, _progress.Bookmark.Reached)
                .ConfigureAwait(false),
        };
    }

    /// <summary>Takes the page again when its copies are durable.</summary>
    private void StoreCopies(TopicActorSource.Page page)
    {
        if (_persistence.FindFileFault() is { } fault)
        {
            throw fault;
        }

        _isBusy = true;
        var stored = 0;
        PersistAll(page.NewCopies.Select(copy => copy.ToByteArray()), _ =>
        {
            _progress.Copies.Add(page.NewCopies[stored++]);
            if (stored == page.NewCopies.Length)
            {
                _persistence.ConfirmAsync(PersistenceId, LastSequenceNr).PipeTo(
                    Self, success: () => page with { NewCopies = [] },
                    failure: TopicActorMessage.Failed.Of);
            }
        });
    }

    private void Take(TopicActorSource.Page page)
    {
        _isBusy = false;
        if (page.TakenBack != _recovery.Past.History.TakenBack)
        {
            Restart("entries that it had received were withdrawn");
            return;
        }

        if (!page.NewCopies.IsEmpty)
        {
            StoreCopies(page);
            return;
        }

        _recovery.Past = _recovery.Past with { Disturbances = page.Disturbances };
        TellClosures();
        foreach (var entry in page.Entries)
        {
            if (entry.Missed is var (count, oldest))
            {
                _node.Logger.ActorMisses(_progress.Registration.Name, count, oldest);
            }

            _page.Enqueue(entry);
        }

        if (_page.Count > 0)
        {
            Next();
            return;
        }

        // The last positions stay empty if their entries were withdrawn or deleted.
        _progress.Reader.AdvanceTo(_newestAtRead);
        CatchUp();
        page.Moved.PipeTo(Self, success: () => new Moved());
        Rest();
    }

    /// <summary>
    /// Reports that the actor has received all entries that existed at its start.
    /// </summary>
    private void CatchUp()
    {
        if (!_isCaughtUp)
        {
            _isCaughtUp = true;
            EndRetry();
            Replay(long.MaxValue);
            EndReplay();
            _actor.Tell(new TopicActorMessage.CaughtUp());
            Context.Parent.Tell(new TopicActorMessage.CaughtUp());

            // The snapshot that its last events led to may have ended with the actor.
            SaveIfDue();
        }
    }

    private void TellClosures()
    {
        var closures = _source.Closures;
        if (closures == _closuresTold)
        {
            return;
        }

        _closuresTold = closures;
        foreach (var closure in closures)
        {
            var log = closure.Proof.First.Header.Log;
            if (!_closed.TryGetValue(log, out var slot) || slot != closure.Slot)
            {
                _closed[log] = closure.Slot;
                _actor.Tell(closure);
            }
        }
    }

    private void Next()
    {
        while (!_isStopping && _page.TryPeek(out var next))
        {
            if (next.Position > _goal)
            {
                CatchUp();
            }

            Replay(next.Position);
            if (next.Position == _retried)
            {
                // Later retries, also those of a later process, begin right before this entry.
                _retried = null;
                if (_savedAt != _last.Position && Save())
                {
                    (_isBusy, _isWaitingForSave) = (true, true);
                    return;
                }
            }

            if (next.Position > _progress.Bookmark.Handled)
            {
                EndReplay();
            }

            _page.Dequeue();
            _last = new(next.Position, next.Entry.Id);
            if (!_progress.Skipped.Contains(next.Position) && !_handled.Covers(next))
            {
                (_isBusy, _messages) = (true, next.Entry.PayloadCount);
                var skipped = _progress.SkippedMessages
                    .Union(_progress.Copies.In(next, _recovery.Past.History.TakenBack));
                _actor.Tell(new TopicActorMessage.Entry(next, skipped)
                {
                    Late = _planner.LateAt(next.Position),
                });
                return;
            }

            _progress.Position = next.Position;
        }

        Read();
        Rest();
    }

    /// <summary>Replays the actor's own events from before the entry at this position.</summary>
    private void Replay(long position)
    {
        while (_recovery.TakeEventBefore(position) is { } payload)
        {
            _actor.Tell(new TopicActorMessage.Event(payload));
        }
    }

    /// <summary>From now on, a snapshot covers all that earlier instances have handled.</summary>
    private void EndReplay()
    {
        var waiting = _afterReplay;
        _afterReplay = null;
        waiting?.ForEach(Save);
    }

    private void Advance(TopicActorMessage.Taken taken)
    {
        _planner.Note(taken, _messages);
        (_isBusy, _progress.Position) = (false, taken.Position);
        if (!(taken.Position < _progress.Now.FailedAt))
        {
            EndRetry();
        }

        SaveIfDue();
        if (_hasState && !_recovery.HasEvents && _planner.TakeDue())
        {
            _actor.Tell(_last with { IsCheckpoint = true });
        }

        Next();
    }

    /// <summary>Reports that a parked actor has passed the place at which it failed.</summary>
    private void EndRetry()
    {
        if (_progress.Now.State == TopicActorState.Parked)
        {
            _progress.Now = new(TopicActorState.Running, 0, null, null);
        }
    }

    private static GossipException EventRefused(Exception cause) => new(
        "actor-event", $"An event of a topic actor could not be stored: {cause.Message}", cause);

    private void SaveIfDue()
    {
        if (_progress.Position == _last.Position
            && (_planner.NeedsSnapshot
                || (Math.Max(_last.Position - _savedAt, LastSequenceNr - _savedEvents)
                    >= _node.Options.Sizes.ActorSnapshotEvery
                    && !_progress.Copies.BurdenSnapshotAt(_last.Position))))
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
        if (!_hasState || _saving is not null || _recovery.HasEvents)
        {
            return false;
        }

        (_saving, _planner.NeedsSnapshot) = (_last, false);
        _actor.Tell(_last);
        return true;
    }

    /// <summary>Saves a snapshot before retention removes entries, unless it is new.</summary>
    private void Save(TopicActorMessage.SaveNow asked)
    {
        if (_afterReplay is { } waiting)
        {
            waiting.Add(asked);
        }
        else if (_saving is not null || (_savedAt != _last.Position && Save()))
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
        var checkpoint = saved.State is { } state
            ? _planner.Keep(saved.Asked, state, LastSequenceNr, _recovery.Past.History)
            : null;

        // The first snapshot must be durable, so it cannot stand in for the stored one.
        _progress.Checkpoint = (_isRunning ? checkpoint : null) ?? _progress.Checkpoint;
        if (saved.Asked.IsCheckpoint)
        {
            return;
        }

        _savedEvents = LastSequenceNr;
        if (_persistence.FindFileFault() is { } fault)
        {
            EndFailedSave(fault);
        }
        else if (checkpoint is not null)
        {
            SaveSnapshot(_progress.WithSkips(checkpoint.ToSnapshot()).ToByteArray());
        }
        else if (_isRunning)
        {
            EndSave();
        }
        else
        {
            throw new TopicActorFault(null, new InvalidOperationException(
                $"Its state cannot be saved: {saved.Refusal}"));
        }
    }

    private void EndSave(SaveSnapshotSuccess saved)
    {
        // Akka's in-memory store takes "up to 0" for all snapshots.
        // See tests/Tools/upstream/akka-snapshots-before-the-first.sh.
        if (saved.Metadata.SequenceNr > 1)
        {
            _deleting++;
            DeleteSnapshots(new(saved.Metadata.SequenceNr - 1));
        }

        _planner.NoteSnapshot();
        _progress.Copies.ForgetThrough(_saving?.Position ?? 0);
        EndSave();
    }

    private void EndDelete()
    {
        _deleting--;
        Rest();
    }

    private void EndFailedSave(Exception cause)
    {
        if (!_node.Outage.TryNote(cause))
        {
            _node.Logger.SnapshotFailed(_progress.Registration.Name, cause.Message);
        }

        _persistence.RenewConnections();
        if (!_isRunning)
        {
            throw cause;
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
        if (_isWaitingForSave)
        {
            (_isBusy, _isWaitingForSave) = (false, false);
            Next();
        }
        else if (_isRunning)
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
        if (_recovery.HasEvents)
        {
            persist.Done.SetException(EventRefused(new InvalidOperationException(
                "The actor has not received all of its earlier events yet.")));
            return;
        }

        if (_persistence.FindFileFault() is { } fault)
        {
            _ = AnswerAsync(Task.FromException(fault), persist.Done, Self);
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
                _persistence.ConfirmAsync(PersistenceId, LastSequenceNr), persist.Done, Self);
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
        feed.Tell(new TopicActorMessage.Failed(refusal), ActorRefs.NoSender);
        done.TrySetException(refusal);
    }

    /// <summary>Stops the actor if asked to, after its current entry and a last snapshot.</summary>
    private void Rest()
    {
        if (_isStopping && !_isBusy && _saving is null && _deleting == 0
            && ((_savedAt, _savedEvents) == (_last.Position, LastSequenceNr) || !Save()))
        {
            Context.Stop(Self);
        }
    }

    private sealed record Moved : TopicActorMessage;
}
