using System.Collections.Immutable;
using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Entities.Runtime;

/// <summary>
/// The entities of one class on one node, without an actor or a clock: takes the topic's entries,
/// gives histories, and turns events into payloads. The simulator runs it too.
/// </summary>
internal sealed partial class EntityReplica<TCommand, TEvent, TState>(
    ReplicatedEntity<TCommand, TEvent, TState> entity, TopicRef topic, EntityIndex index)
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    private readonly string _type = entity.TypeName;

    public EntityRules<TCommand, TEvent, TState> Rules { get; } = new(entity, index);

    /// <inheritdoc cref="GossipEntityOptions.CountCommandsOnce"/>
    public bool CountsCommandsOnce { get; set; }

    /// <summary>What the newest checkpoint contains. When it changes, all histories do.</summary>
    public Frontier Settled => index.Checkpoints.Current.Frontier;

    /// <summary>
    /// Takes the next entry. Returns the entities that it changes, each with the change to add to
    /// its history; without one, the history must be loaded anew.
    /// </summary>
    public List<(string Id, EntityChange? Next)> Add(DeliveredEntry delivered)
    {
        var (entry, log) = (delivered.Entry, EventId.LogOf(delivered.Entry.Header.Log));
        index.Checkpoints.NoteRead(log, entry);
        ReviewCheckpoints(); // The entry may show that older ones are gone.

        // The erasure may have overtaken a copy of the entry that was read before it.
        var isErased = entry.IsErased || index.FindErased(entry.Id.Hash.Prefix) is not null;
        var changed = isErased ? Erase(entry) : [];
        foreach (var (i, payload) in (isErased ? [] : entry.Payloads).Index())
        {
            if (EntityPayload.Read(_type, entry, log, payload, i) is not var (id, change))
            {
                TakeCheckpoint(entry, payload);
                continue;
            }

            var isNext = index.Add(id, delivered.Position, change)
                && !delivered.IsLate && !Settled.Contains(log, change.Seq)
                && !(BuildsOnCheckpoint(change) && IsIncomplete(id, [change]));
            if (!isNext)
            {
                index.RemoveSnapshot(id);
            }

            changed.Add((id, isNext ? change.Kept() : null));
        }

        index.Position = delivered.Position;
        return changed;
    }

    /// <summary>Removes the events of an erased entry; returns as <see cref="Add"/> does.</summary>
    public List<(string Id, EntityChange? Next)> Erase(Entry entry) => Erase(entry.Dot, entry.Id);

    /// <inheritdoc cref="Erase(Entry)"/>
    public List<(string Id, EntityChange? Next)> Erase(Dot dot, EntryId entry)
    {
        index.Checkpoints.NoteErased(entry);
        var changed = index.Erase(entry.Hash.Prefix, EventId.LogOf(dot.Log), dot.Seq);
        _erasures += changed.Length;
        return [.. changed.Select(id => (id, (EntityChange?)null))];
    }

    /// <summary>Reads a history, and how many of its changes a snapshot has.</summary>
    /// <exception cref="GossipException">entity-newer, entity-incomplete.</exception>
    public (EntityHistory<TEvent, TState> History, long Saved) Load(string id)
    {
        if (index.FindSnapshot(id, Rules.Code) is var (position, data)
            && EntityJson.Read<HistorySnapshot<TState>>(data) is { } saved)
        {
            var since = new EntityHistory<TEvent, TState>(Rules, saved, index.FindErased, Settled);
            if (index.Read(id, position).All(since.TryAdd))
            {
                return (since, saved.Fold.Count);
            }
        }

        var changes = index.Read(id);
        return IsIncomplete(id, changes)
            ? throw new GossipException(
                "entity-incomplete",
                $"{_type}/{id} was deleted and forgotten, and a node that had been away changed "
                + "it. Take another id.")
            : (new(Rules, changes, index.FindErased, Settled, CheckpointOf(id)), 0);
    }

    /// <summary>
    /// Computes the reply to a stored command by deciding it again on the state before it. Returns
    /// null if that gives other events, or if a checkpoint has replaced that state.
    /// </summary>
    public object? ReplyAgain(EntityCommand command, EventId stored)
    {
        var changes = index.Read(command.Id).ToArray();
        var at = Array.FindIndex(changes, change =>
            change.Log == stored.Log && change.Slot == new Slot(stored.Seq, stored.Payload));
        if (at < 0 || Settled.Contains(stored.Log, stored.Seq))
        {
            return null;
        }

        var decision = entity.Decide(StateAfter(changes[..at]), (TCommand)command.Command);
        return Rules.EventsOf(changes[at]).Span.SequenceEqual(Rules.Write(decision.Events))
            ? decision.Answer(StateAfter(changes[..(at + 1)]))
            : null;

        TState StateAfter(EntityChange[] some) => new EntityHistory<TEvent, TState>(
            Rules, some, index.FindErased, Settled, CheckpointOf(command.Id)).Current.State;
    }

    public void SaveSnapshot(string id, EntityHistory<TEvent, TState> history)
    {
        if (EntityJson.TryWrite(history.Save()) is { } data)
        {
            index.Save(id, Rules.Code, data);
        }
    }

    /// <summary>The payload of events that were decided on this state.</summary>
    public Payload Write(
        EntityCommand command, EntityFold<TEvent, TState> now, ImmutableArray<TEvent> events,
        bool repliesWithState = false) =>
        EntityPayload.Write(
            _type, command.Id, command.CommandId, now.Newest, Rules.Write(events),
            namesSlots: !topic.Name.IsPublic,
            command.CommandId is null
                ? default
                : new(CommandContent.HashOf(command), repliesWithState, CountsCommandsOnce));
}
