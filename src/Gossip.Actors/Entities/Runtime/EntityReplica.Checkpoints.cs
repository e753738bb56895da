using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Actors.Entities.Checkpoints;
using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Entities.Runtime;

/// <summary>Writes, checks and reads a <see cref="Checkpoint"/>.</summary>
internal sealed partial class EntityReplica<TCommand, TEvent, TState>
{
    /// <summary>Entities that are computed at once, while commands wait.</summary>
    private const int PageEntities = 64;

    private long _erasures;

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
                    ? throw Unfit("events were erased meanwhile, or another checkpoint came")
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
            throw Unfit($"'{id}' has an event that fails or is unknown here: mend or upgrade the "
                + "class, or erase the event");
        }

        if (EntityJson.TryWrite(fold.State) is not { } state || !EntityJson.IsStable<TState>(state))
        {
            throw Unfit($"the state of '{id}' is not written as JSON and read again");
        }

        var part = EntityJson.Write(new CheckpointPart(
            JsonElement.Parse(state), fold.Count, fold.Digest, fold.Newest, fold.CommandIds)
        {
            IsIncomplete = next.Forgets && IsIncomplete(id, ChangesUpTo(id, next.Frontier)),
        });
        return IsLeftOut(id, fold, next, position) ? null
            : part.Length <= bytesMax ? part
            : throw Unfit($"'{id}' takes {part.Length} bytes, more than sizes.payload-bytes-max");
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
                : EntityJson.Read<TState>(part.State);
            return new(
                state, null, part.Count, part.Digest, part.Newest, part.CommandIds, [], null);
        }
        catch (Exception e)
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
