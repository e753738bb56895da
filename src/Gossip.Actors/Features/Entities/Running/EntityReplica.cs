using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// The entities of one class on one node, without an actor or a clock: takes the topic's entries,
/// gives histories, and turns events into payloads. The simulator runs it too.
/// </summary>
internal sealed class EntityReplica<TCommand, TEvent, TState>(
    ReplicatedEntity<TCommand, TEvent, TState> entity, TopicRef topic, EntityIndex index)
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    /// <summary>Entities that are computed at once, while commands wait.</summary>
    private const int PageEntities = 64;

    private readonly string _type = entity.TypeName;

    private long _erasures;

    public EntityRules<TCommand, TEvent, TState> Rules { get; } = new(entity, index);

    /// <inheritdoc cref="GossipEntityOptions.CountCommandsOnce"/>
    public bool CountsCommandsOnce { get; set; }

    /// <summary>
    /// Whether a peer runs release 0.6.0, which would compute another state from two events with
    /// <see cref="CommandMark.IgnoresTimes"/>.
    /// </summary>
    public bool HasFormerPeer { get; set; }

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

        // The erasure may have overtaken a copy of the entry that was read before it. Events are
        // erased only together, so that all nodes agree even if an author erases some of them.
        var isErased = entry.IsErased || entry.IsPartlyErased
            || index.FindErased(entry.Id.Hash.Prefix) is not null;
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
            && EntityJson.Read<HistorySnapshot<TState>>(data, entity.OnIncomplete) is { } saved)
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
                $"{_type}/{id} was deleted and left out of a checkpoint, and a node that had been "
                + "offline then changed it. Use another id.")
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

        // Earlier versions escaped more characters, so equal events can have other bytes.
        return JsonElement.DeepEquals(
            JsonElement.Parse(Rules.EventsOf(changes[at]).Span),
            JsonElement.Parse(Rules.Write(decision.Events)))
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
                : new(CommandContent.HashOf(command), repliesWithState, CountsCommandsOnce)
                {
                    IgnoresTimes = CountsCommandsOnce && !HasFormerPeer,
                });

    /// <inheritdoc cref="GossipEntityOptions.ForgetDeleted"/>
    public TimeSpan ForgetDeleted { get; set; }

    /// <summary>Applies a changed policy or closure; <see cref="Settled"/> may change.</summary>
    public void Follow(CheckpointStanding standing)
    {
        index.Checkpoints.Standing = standing;
        ReviewCheckpoints();
    }

    /// <summary>
    /// Returns the payloads of a checkpoint, a few at a time; entries may be added between two
    /// pages. The first pages are empty: nothing is published before every entity is known to fit.
    /// </summary>
    /// <param name="frontier">What it contains, beside all that the last one does.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="bytesMax">Largest payload.</param>
    /// <exception cref="GossipException">entity-checkpoint, entity-newer.</exception>
    public IEnumerable<ImmutableArray<Payload>> WriteCheckpoint(
        Frontier frontier, long now, int bytesMax)
    {
        var (last, erasures) = (index.Checkpoints.Current, _erasures);
        var next = new Checkpoint(
            Math.Max(now, Math.Abs(last.Id) + 1), last.Id, frontier.Union(Settled),
            entity.StateVersion, Parts: 0, Bytes: 0)
        {
            Forgets = last.Forgets || ForgetDeleted > TimeSpan.Zero,
        };
        var position = index.Position;
        foreach (var page in Pages())
        {
            var bytes = page.Sum(part => (long)part.Data.Length);
            next = next with { Parts = next.Parts + page.Length, Bytes = next.Bytes + bytes };
            yield return [];
        }

        yield return [CheckpointPayload.Write(_type, next)];
        using var pages = Pages().GetEnumerator();
        for (var left = next.Parts; left > 0 && pages.MoveNext(); left -= pages.Current.Length)
        {
            yield return pages.Current;
        }

        IEnumerable<ImmutableArray<Payload>> Pages()
        {
            string[] ids = [""];
            while ((ids = index.EntitiesAfter(ids[^1], PageEntities)).Length > 0)
            {
                yield return (last.Id, erasures) != (index.Checkpoints.Current.Id, _erasures)
                    ? throw Unfit(
                        "Events were erased in the meantime, or another checkpoint arrived.")
                    : [
                        .. from id in ids
                           let part = WritePart(id, next, position, bytesMax)
                           where part is not null
                           select CheckpointPayload.WritePart(_type, next, id, part),
                    ];
            }
        }
    }

    /// <summary>Null for an entity without events in that checkpoint, or that it forgets.</summary>
    private byte[]? WritePart(string id, Checkpoint next, long position, int bytesMax)
    {
        var fold = FoldUpTo(id, next.Frontier);
        if (fold.Failed is not null || !fold.UnknownIn.IsEmpty)
        {
            throw Unfit(
                $"'{id}' has an event that fails or is unknown on this node. Fix or upgrade the "
                + "class, or erase the event.");
        }

        if (EntityJson.TryWrite(fold.State) is not { } state || !EntityJson.IsStable<TState>(state))
        {
            throw Unfit($"The state of '{id}' does not survive a round trip through JSON.");
        }

        var part = EntityJson.WriteCompact(new CheckpointPart(
            JsonElement.Parse(state), fold.Count, fold.Digest, fold.Newest, fold.CommandIds)
        {
            IsIncomplete = next.Forgets && IsIncomplete(id, ChangesUpTo(id, next.Frontier)),
        });
        return IsLeftOut(id, fold, next, position) ? null
            : part.Length <= bytesMax ? part
            : throw Unfit(
                $"'{id}' takes {part.Length} bytes, which is more than sizes.payload-bytes-max.");
    }

    /// <summary>
    /// Whether it has no events there or is long deleted, and no later change builds on that. Only
    /// changes up to a position count: the parts must be the same when counted and when written.
    /// </summary>
    private bool IsLeftOut(string id, FoldSnapshot<TState> fold, Checkpoint next, long position)
    {
        var isExpired = ForgetDeleted > TimeSpan.Zero && entity.IsDeleted(fold.State)
            && fold.Newest.All(newest => next.Id - (long)(newest.Stamp >> ChangePlace.CounterBits)
                >= ForgetDeleted.TotalMilliseconds);
        if (fold.Count > 0 && !isExpired)
        {
            return false;
        }

        var later = index.Read(id).SkipLast(index.Read(id, position).Count)
            .Where(change => !next.Frontier.Contains(change.Log, change.Seq)).ToArray();
        return fold.Count > 0 ? later.Length == 0 : IsIncomplete(id, later)
            || !later.Any(change => change.SeenAt.Any(s => next.Frontier.Contains(s.Log, s.Seq)));
    }

    /// <summary>
    /// Whether a change builds on events that a checkpoint has forgotten: the entity is not begun
    /// anew from half its past. Not one that has its beginning: any writer could close it so.
    /// </summary>
    private bool IsIncomplete(string id, IReadOnlyCollection<EntityChange> changes) =>
        index.Checkpoints.Current.Forgets && (index.Checkpoints.FindPart(id) is { } part
            ? EntityJson.Read<CheckpointPart>(part) is { IsIncomplete: true }
            : changes.Any(BuildsOnCheckpoint)
                && !changes.Any(c => c.Seen.IsEmpty && !Settled.Contains(c.Log, c.Seq)));

    private bool BuildsOnCheckpoint(EntityChange change) =>
        !Settled.Contains(change.Log, change.Seq)
        && change.SeenAt.Any(seen => Settled.Contains(seen.Log, seen.Seq));

    /// <summary>The header says whether a log's checkpoints count, so all nodes agree.</summary>
    private void TakeCheckpoint(Entry entry, Payload payload)
    {
        var checkpoints = index.Checkpoints;
        if (CheckpointPayload.Of(payload) is not { } taken || taken.Type != _type
            || !checkpoints.Standing.IsGranted(entry.Header.Log))
        {
            return;
        }

        if (taken.Entity is { } of)
        {
            checkpoints.Disputed ??=
                Contradicts(taken.Id, of, payload) ? new(of, entity.StateVersion) : null;
        }

        checkpoints.Add(taken, entry, isWithdrawn: false);
        ReviewCheckpoints();
    }

    private void ReviewCheckpoints()
    {
        if (index.Checkpoints.Review())
        {
            index.RemoveSnapshots();
        }
    }

    /// <summary>Whether the same events, applied by the same version, give another state here.
    /// </summary>
    private bool Contradicts(long checkpoint, string id, Payload payload)
    {
        if (index.Checkpoints.FindManifest(checkpoint) is not { } manifest
            || manifest.Previous != index.Checkpoints.Current.Id
            || manifest.StateVersion != entity.StateVersion)
        {
            return false;
        }

        try
        {
            var own = FoldUpTo(id, manifest.Frontier);
            return EntityJson.Read<CheckpointPart>(payload.Data.ToArray()) is not { } part
                || (part.Digest == own.Digest && (EntityJson.TryWrite(own.State) is not { } state
                    || !JsonElement.DeepEquals(part.State, JsonElement.Parse(state))));
        }
        catch (GossipException)
        {
            return false; // The checkpoint before cannot be read here: there is nothing to compare.
        }
    }

    private FoldSnapshot<TState> FoldUpTo(string id, Frontier frontier) =>
        new EntityHistory<TEvent, TState>(
            Rules, ChangesUpTo(id, frontier), index.FindErased, Settled, CheckpointOf(id))
            .Current.Save();

    private EntityChange[] ChangesUpTo(string id, Frontier frontier) =>
        [.. index.Read(id).Where(change => frontier.Contains(change.Log, change.Seq))];

    private FoldSnapshot<TState>? CheckpointOf(string id)
    {
        if (index.Checkpoints.FindPart(id) is not { } bytes)
        {
            return null;
        }

        var (version, own) = (index.Checkpoints.Current.StateVersion, entity.StateVersion);
        try
        {
            var part = JsonSerializer.Deserialize<CheckpointPart>(bytes, EntityJson.Options)!;
            var state = version > own ? throw new NotSupportedException("Upgrade this node.")
                : version < own ? entity.Upgrade(version, part.State)
                : EntityJson.Read<TState>(part.State, entity.OnIncomplete);
            return new(
                state, null, part.Count, part.Digest, part.Newest, part.CommandIds, [], null);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new GossipException(
                "entity-newer",
                $"State version {own} of {_type} cannot read '{id}' from a checkpoint of version "
                + $"{version}. {e.Message}",
                e);
        }
    }

    private static GossipException Unfit(string reason) => new("entity-checkpoint", reason);
}
