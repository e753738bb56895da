using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Runs the entities of one class in one topic. It reads every entry, keeps an index of whose
/// events it holds, and has those entities in memory that are in use.
/// </summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState> : TopicActor, IWithTimers
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    /// <summary>
    /// Wait before watchers get a state that must be read anew: short for a person, and long enough
    /// for many old events to arrive together.
    /// </summary>
    private static readonly TimeSpan ShowDelay = TimeSpan.FromMilliseconds(100);

    private readonly ReplicatedEntity<TCommand, TEvent, TState> _entity;
    private readonly EntityReplica<TCommand, TEvent, TState> _replica;
    private readonly SideEffects<TCommand, TEvent, TState>? _effects;
    private readonly CancellationTokenSource _stopped = new();
    private readonly EntityHost _host;
    private readonly EntityIndex _index;
    private readonly Dictionary<string, LiveEntity<TEvent, TState>> _live =
        new(StringComparer.Ordinal);

    private readonly PriorityQueue<EntityMessage.Stored, long> _storedAt = new();
    private readonly ErasureWatchers.Watcher _erasures;
    private bool _isIndexed;

    public EntityRegion(ReplicatedEntity<TCommand, TEvent, TState> entity, EntityHost host)
    {
        (_entity, _host, _index) = (entity, host, EntityIndex.Open(host.IndexFile));
        _replica = new(entity, host.Node.Find(host.Topic)!.Value, _index)
        {
            ForgetDeleted = host.Node.Options.Entities.ForgetDeleted,
            CountsCommandsOnce = host.Node.Options.Entities.CountCommandsOnce,
            Rules = { OnImpure = host.Node.Options.Entities.Verify ? Alarm : null },
        };
        _replica.Rules.WarnThrough(host.Node.Logger);
        _effects = entity.HasSideEffects ? new(entity, host, StableSelf) : null;
        var self = Self;
        _erasures = host.Log.WatchErasures(
            () => self.Tell(new EntityMessage.ErasuresDue(IsStart: false)));
        Release(Frontier.Empty); // From now on the hold is not reported as one without a class.
        State(Save, Restore);
        ReceiveAsync<EntityMessage.ErasuresDue>(EraseAsync);
        Receive<EntityCommand>(command => Accept(new(command, Sender)));
        Receive<EntityMessage.WaitOver>(GiveUp);
        Receive<EntityMessage.CatchUpDue>(_ => CheckCatchUp());
        Receive<EntityMessage.CatchUpChecked>(FollowCatchUp);
        Receive<EntityMessage.PagePublished>(page => WriteCheckpoint(page.Fault));
        Receive<EntityMessage.Stored>(Finish);
        Receive<EntityMessage.Watch>(watch => Accept(new(new(watch.Id, watch), Sender)));
        Receive<EntityMessage.Unwatch>(Unwatch);
        Receive<EntityMessage.Inspect>(asked => Guard(Sender, () => Sender.Tell(Report(asked.Id))));
        Receive<EntityMessage.SweepDue>(_ => Sweep());
        Receive<EntityMessage.ShowDue>(_ => _live.Values
            .Where(live => live.Watchers.Count > 0).ToList().ForEach(ShowAnew));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A checkpoint takes the place of what retention removed.</summary>
    internal override bool NeedsWholePast => _host.Topic.IsPublic;

    /// <summary>Saving commits the index.</summary>
    internal override bool SavesCheaply => false;

    /// <summary>Indexing has no side effects, and is not to blame if the process ends.</summary>
    internal override bool IsBookmarked => false;

    protected override void PreStart()
    {
        var options = _host.Node.Options;
        var (idle, settle) = (options.Times.EntityIdle, options.Retention.EntitySettle);
        Timers.StartPeriodicTimer(
            nameof(EntityMessage.SweepDue), new EntityMessage.SweepDue(),
            idle < settle ? idle : settle);
        _effects?.Start(_stopped.Token);
        Self.Tell(new EntityMessage.ErasuresDue(IsStart: true));
        FollowCatchUp(new(_host.IsCaughtUp));
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _erasures.Dispose();
        Release(Frontier.Empty);
        _host.States.Clear();
        var open = _behind.ToList();
        foreach (var live in _live.Values)
        {
            live.Watchers.ForEach(watcher => watcher.TryComplete());
            open.AddRange(live.Waiting);
            open.AddRange(live.Storing?.Commands.Select(decided => decided.Asked) ?? []);
        }

        open.ForEach(asked => asked.Fail(new GossipException(
            "entity-restarted",
            $"The actor of {_host.Type} is stopping or restarting, so this command may or may not "
            + "have been stored. Retry with the same command id.")));
        _index.Dispose();
    }

    protected override async Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        var context = Context;
        try
        {
            BeginIndex();
            await IndexAsync(entry, stop).ConfigureAwait(true);
        }
        catch (SqliteException e)
        {
            Fail(context, e);
            return;
        }

        while (_storedAt.TryPeek(out _, out var position) && position <= entry.Position)
        {
            Answer(_storedAt.Dequeue());
        }

        TakeCaughtUp();
    }

    private async Task IndexAsync(DeliveredEntry entry, CancellationToken stop)
    {
        if (entry.Position <= _index.Position)
        {
            return;
        }

        foreach (var erasure in Erasure.In(entry.Entry).Where(erasure =>
            !(erasure.Dot.Seq >= _host.Log.Delivery?.EndOf(erasure.Dot.Log))))
        {
            // Anybody can write that an entry is erased: it is, if the topic has erased it.
            if (await _host.Log.FindTargetAsync(erasure, stop).ConfigureAwait(true)
                is ({ IsErased: true } or { IsPartlyErased: true }) and var erased)
            {
                Update(_replica.Erase(erased));
            }
        }

        await _host.Log.PolicyReachesAsync(entry.Position, stop).ConfigureAwait(true);
        if (_index.Position == 0 && !_host.Topic.IsPublic)
        {
            await KeepWithdrawnAsync(stop).ConfigureAwait(true);
        }

        if (_index.Checkpoints.FollowsGap(entry.Entry) && await _host.Log
            .LacksNoEventsAsync(_host.Type, stop).ConfigureAwait(true))
        {
            _index.Checkpoints.NoteEmptyBefore(entry.Entry);
        }

        FollowStanding();
        var settled = _replica.Settled;
        var changed = _replica.Add(entry);
        if (!ReferenceEquals(settled, _replica.Settled))
        {
            _live.Values.ToList().ForEach(Forget);
        }

        Update(changed);
        if (_heldAt is null && (changed.Count > 0 || _index.Checkpoints.Current.Parts > 0))
        {
            Hold();
        }
    }

    private async Task EraseAsync(EntityMessage.ErasuresDue due)
    {
        var (context, changed) = (Context, _erasures.Take());
        try
        {
            BeginIndex();
            await _host.Log
                .ReadStoreAsync((store, topic) => EntityErasures.ApplyAsync(
                    store, topic, _host.Log.Delivery, due.IsStart ? null : changed,
                    erasure => Update(_replica.Erase(erasure.Dot, erasure.Entry)), _stopped.Token))
                .ConfigureAwait(true);
        }
        catch (SqliteException e)
        {
            Fail(context, e);
        }
    }

    private IndexMark Save()
    {
        try
        {
            BeginIndex();
            _live.Values.ToList().ForEach(Save);
            _index.Commit();
            return new(_index.Id, _index.Position);
        }
        catch (SqliteException e)
        {
            Fail(Context, e);
            throw;
        }
    }

    /// <summary>
    /// Ends this instance when the index cannot be written, as on a full disk. The supervisor
    /// starts another after a while, which goes on from what is stored; an exception on an entry
    /// would park it after the third time.
    /// </summary>
    private void Fail(IActorContext context, SqliteException reason)
    {
        context.GetLogger().Warning(
            "The index of {0} cannot be written and will be reopened: {1}",
            _host.Type, reason.Message);
        context.Stop(context.Self);
    }

    private void Restore(IndexMark mark)
    {
        // One that is ahead may have read entries that a restored store no longer has.
        if (mark.Index != _index.Id || mark.Position != _index.Position)
        {
            throw new InvalidOperationException("The index of the entities was lost.");
        }

        _isIndexed = true;
        FollowStanding();
        Release(CheckpointCycle.Release(_index));
    }

    /// <summary>Without a saved position the topic is read from its beginning.</summary>
    private void BeginIndex()
    {
        if (!_isIndexed)
        {
            _isIndexed = true;
            _index.Clear();
        }
    }

    /// <summary>Gives the entities that are in memory their changes.</summary>
    private void Update(List<(string Id, EntityChange? Next)> changes)
    {
        var changed = new HashSet<LiveEntity<TEvent, TState>>();
        var isIncomplete = _live.Count > 0 && IsIncomplete;
        foreach (var (id, next) in changes)
        {
            if (_live.TryGetValue(id, out var live))
            {
                changed.Add(live);
                if (next is null || isIncomplete || live.History?.TryAdd(next) is false)
                {
                    Forget(live);
                }
            }
        }

        foreach (var live in changed.Where(live => live.History is not null))
        {
            Show(live);
        }
    }

    /// <summary>
    /// Drops a history that must be read anew. The next command does that, or a timer when somebody
    /// watches: once for many old events, not for each.
    /// </summary>
    private void Forget(LiveEntity<TEvent, TState> live)
    {
        live.History = null;
        _host.States.TryRemove(live.Id, out _);
        if (live.Watchers.Count > 0 && !Timers.IsTimerActive(nameof(EntityMessage.ShowDue)))
        {
            Timers.StartSingleTimer(
                nameof(EntityMessage.ShowDue), new EntityMessage.ShowDue(), ShowDelay);
        }
    }

    private LiveEntity<TEvent, TState> Wake(string id)
    {
        if (!_live.TryGetValue(id, out var live))
        {
            BeginIndex();
            if (_live.Count >= _host.Node.Options.Sizes.EntitiesLiveMax)
            {
                Passivate(_live.Values.OrderBy(l => l.UsedAt).Take(1 + (_live.Count / 8)));
            }

            _live.Add(id, live = new(id));
        }

        Now(live);
        live.UsedAt = _host.Node.Time.GetTimestamp();
        return live;
    }

    private EntityFold<TEvent, TState> Now(LiveEntity<TEvent, TState> live)
    {
        ThrowIfIncomplete();
        if (live.History is null)
        {
            (live.History, live.SavedCount) = _replica.Load(live.Id);
            Show(live);
        }

        return live.History.Current;
    }

    private void ShowAnew(LiveEntity<TEvent, TState> live)
    {
        try
        {
            Now(live);
        }
        catch (GossipException) when (IsIncomplete)
        {
            Forget(live); // Watchers wait for the checkpoint.
        }
        catch (GossipException e)
        {
            live.Watchers.ForEach(watcher => watcher.TryComplete(e));
        }
    }

    /// <summary>Saves a snapshot, if that spares reading many changes.</summary>
    private void Save(LiveEntity<TEvent, TState> live)
    {
        if (live.History is { } history
            && history.Current.Count - live.SavedCount >= EntityHistory<TEvent, TState>.KeptMin)
        {
            live.SavedCount = history.Current.Count;
            _replica.SaveSnapshot(live.Id, history);
        }
    }

    /// <summary>Gives readers the new state.</summary>
    private void Show(LiveEntity<TEvent, TState> live)
    {
        var before = live.Failed;
        var now = live.History!.Current;
        _host.States[live.Id] = now.State;
        live.Watchers.ForEach(watcher => watcher.TryWrite(now.State));
        live.Failed = now.Failed?.Change;
        if (now.Failed is var (change, reason) && change != before)
        {
            Alarm(
                $"An event of {_host.Type}/{live.Id} is ignored because it cannot be applied "
                + $"({change.Slot}): {reason}");
        }
    }

    private void Alarm(string fault)
    {
        if (_host.Node.EntityFaults.Add(_host.Topic, _host.Type, fault))
        {
            Context.GetLogger().Error("{0}", fault);
        }
    }

    private void Sweep()
    {
        var (time, idle) = (_host.Node.Time, _host.Node.Options.Times.EntityIdle);
        Passivate(_live.Values.Where(live => time.GetElapsedTime(live.UsedAt) > idle));
        Settle();
    }

    private void Passivate(IEnumerable<LiveEntity<TEvent, TState>> entities)
    {
        foreach (var live in entities.Where(live => live.IsIdle).ToArray())
        {
            Save(live);
            _live.Remove(live.Id);
            _host.States.TryRemove(live.Id, out _);
        }
    }
}

/// <summary>Position up to which an index is complete; saved as the actor's state.</summary>
internal sealed record IndexMark(string Index, long Position);
