using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Entities.Runtime;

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
    private readonly EntityRules<TCommand, TEvent, TState> _rules;
    private readonly EntityHost _host;
    private readonly EntityIndex _index;
    private readonly Dictionary<string, LiveEntity<TEvent, TState>> _live =
        new(StringComparer.Ordinal);

    private readonly PriorityQueue<LiveEntity<TEvent, TState>, long> _storedAt = new();
    private bool _isIndexed;

    public EntityRegion(ReplicatedEntity<TCommand, TEvent, TState> entity, EntityHost host)
    {
        (_entity, _host, _index) = (entity, host, EntityIndex.Open(host.IndexFile));
        _rules = new(entity, _index);
        State(Save, Restore);
        Receive<EntityCommand>(command => Take(new(command, Sender)));
        Receive<EntityMessage.Stored>(Finish);
        Receive<EntityMessage.Watch>(Watch);
        Receive<EntityMessage.Unwatch>(watch =>
            _live.GetValueOrDefault(watch.Id)?.Watchers.Remove(watch.Reader));
        Receive<EntityMessage.Inspect>(asked => Sender.Tell(Report(asked.Id)));
        Receive<EntityMessage.SweepDue>(_ => Sweep());
        Receive<EntityMessage.ShowDue>(_ => _live.Values
            .Where(live => live.Watchers.Count > 0).ToList().ForEach(live => Now(live)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(
        nameof(EntityMessage.SweepDue), new EntityMessage.SweepDue(),
        _host.Node.Options.Times.EntityIdle);

    protected override void PostStop()
    {
        _host.States.Clear();
        foreach (var live in _live.Values)
        {
            live.Watchers.ForEach(watcher => watcher.TryComplete());
            if (live.Storing is var (command, _, _))
            {
                live.Waiting.Enqueue(command);
            }

            foreach (var asked in live.Waiting)
            {
                asked.Fail(new GossipException(
                    "entity-restarted",
                    $"The actor of {_host.Type} ends or restarts, and whether this command was "
                    + "stored is unknown: retry with the same command id."));
            }
        }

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

        while (_storedAt.TryPeek(out var live, out var position) && position <= entry.Position)
        {
            _storedAt.Dequeue();
            Answer(live);
        }
    }

    private async Task IndexAsync(DeliveredEntry entry, CancellationToken stop)
    {
        if (entry.Position <= _index.Position)
        {
            return;
        }

        foreach (var erasure in Erasure.In(entry.Entry))
        {
            // Anybody can write that an entry is erased: it is, if the topic has erased it.
            if (await _host.Node.FindAsync(erasure.Entry, stop).ConfigureAwait(true)
                is { IsErased: true } erased)
            {
                Erase(erased);
            }
        }

        Index(entry);
        _index.Position = entry.Position;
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
            "the index of {0} cannot be written, and is opened again: {1}",
            _host.Type, reason.Message);
        context.Stop(context.Self);
    }

    private void Restore(IndexMark mark)
    {
        // One that is ahead may have read entries that a restored store no longer has.
        if (mark.Index != _index.Id || mark.Position != _index.Position)
        {
            throw new InvalidOperationException("the index of its entities is lost");
        }

        _isIndexed = true;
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

    private void Index(DeliveredEntry delivered)
    {
        var entry = delivered.Entry;
        if (entry.IsErased)
        {
            Erase(entry);
            return;
        }

        var (payloads, log) = (entry.Payloads, EventId.LogOf(entry.Header.Log));
        var changed = new HashSet<LiveEntity<TEvent, TState>>();
        for (var i = 0; i < payloads.Length; i++)
        {
            if (EntityPayload.Read(_host.Type, entry, log, payloads[i], i) is not var (id, change))
            {
                continue;
            }

            var isNext = _index.Add(id, delivered.Position, change) && !delivered.IsLate;
            if (delivered.IsLate)
            {
                _index.RemoveSnapshot(id);
            }

            if (_live.TryGetValue(id, out var live))
            {
                changed.Add(live);
                if (!isNext || live.History?.TryAdd(change.Kept()) is false)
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

    private void Erase(Entry entry)
    {
        var (log, seq) = entry.Dot;
        foreach (var id in _index.Erase(entry.Id.Hash.Prefix, EventId.LogOf(log), seq))
        {
            if (_live.TryGetValue(id, out var live))
            {
                Forget(live);
            }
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
        if (live.History is null)
        {
            live.History = Restore(live) ?? new(_rules, _index.Read(live.Id), _index.FindErased);
            Show(live);
        }

        return live.History.Current;
    }

    /// <summary>
    /// Goes on from a snapshot; null when there is none, or a change belongs before it.
    /// </summary>
    private EntityHistory<TEvent, TState>? Restore(LiveEntity<TEvent, TState> live)
    {
        if (_index.FindSnapshot(live.Id, _rules.Code) is not var (position, data)
            || EntityJson.Read<HistorySnapshot<TState>>(data) is not { } saved)
        {
            return null;
        }

        var history = new EntityHistory<TEvent, TState>(_rules, saved, _index.FindErased);
        if (!_index.Read(live.Id, position).All(history.TryAdd))
        {
            return null;
        }

        live.SavedCount = saved.Fold.Count;
        return history;
    }

    /// <summary>Saves a snapshot, if that spares reading many changes.</summary>
    private void Save(LiveEntity<TEvent, TState> live)
    {
        if (live.History is { } history
            && history.Current.Count - live.SavedCount >= EntityHistory<TEvent, TState>.KeptMin)
        {
            live.SavedCount = history.Current.Count;
            if (EntityJson.TryWrite(history.Save()) is { } data)
            {
                _index.Save(live.Id, _rules.Code, data);
            }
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
            Context.GetLogger().Error(
                "an event of {0}/{1} changes nothing, because it cannot be applied ({2}): {3}",
                _host.Type, live.Id, change.Slot, reason);
        }
    }

    private void Sweep()
    {
        var (time, idle) = (_host.Node.Time, _host.Node.Options.Times.EntityIdle);
        Passivate(_live.Values.Where(live => time.GetElapsedTime(live.UsedAt) > idle));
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
