using System.Collections.Immutable;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// State of an entity at one place of its order, with what the next change needs to know of those
/// before it.
/// </summary>
internal sealed class EntityFold<TEvent, TState>
{
    /// <summary>
    /// Ids of commands that are remembered, counted in the order, so that all nodes remember the
    /// same ones.
    /// </summary>
    public const int CommandIdsMax = 256;

    private readonly IEntityRules<TEvent, TState> _rules;
    private readonly Dictionary<UInt128, NewestChange> _newest;
    private readonly HashSet<UInt128> _unknown;
    private readonly Queue<AuthorCommand> _commandIds;

    public EntityFold(IEntityRules<TEvent, TState> rules)
    {
        (_rules, State) = (rules, rules.Empty);
        (_newest, _unknown, _commandIds) = ([], [], []);
    }

    public EntityFold(IEntityRules<TEvent, TState> rules, FoldSnapshot<TState> saved)
    {
        (_rules, State, Last) = (rules, saved.State, saved.Last);
        (Count, Digest, Failed) = (saved.Count, saved.Digest, saved.Failed);
        Unreadable = saved.Unreadable;
        _newest = saved.Newest.ToDictionary(newest => newest.Log);
        (_unknown, _commandIds) = ([.. saved.UnknownIn], new(saved.CommandIds));
    }

    private EntityFold(EntityFold<TEvent, TState> other)
    {
        (_rules, State, Last) = (other._rules, other.State, other.Last);
        (Count, Digest, Failed) = (other.Count, other.Digest, other.Failed);
        Unreadable = other.Unreadable;
        _newest = new(other._newest);
        _unknown = [.. other._unknown];
        _commandIds = new(other._commandIds);
    }

    public TState State { get; private set; }

    /// <summary>Place of the last change; null before the first.</summary>
    public ChangePlace? Last { get; private set; }

    public long Count { get; private set; }

    /// <summary>
    /// Sum over the ids of all changes: equal on two nodes when they have applied the same ones.
    /// </summary>
    public UInt128 Digest { get; private set; }

    /// <summary>The last change that could not be applied, and why.</summary>
    public FailedChange? Failed { get; private set; }

    /// <summary>The first change that this program cannot read, so the state may be wrong.
    /// </summary>
    public UnreadableChange? Unreadable { get; private set; }

    /// <summary>The newest change of each log.</summary>
    public IEnumerable<NewestChange> Newest => _newest.Values;

    /// <summary>Stamp of the last change that was applied; 0 before the first.</summary>
    public ulong Stamp => _newest.Count == 0 ? 0 : Newest.Max(newest => newest.Stamp);

    /// <summary>
    /// Logs with an event that this program does not know. It and all later ones of its log count
    /// as not yet arrived, until the program is upgraded.
    /// </summary>
    public IReadOnlySet<UInt128> UnknownIn => _unknown;

    public EntityFold<TEvent, TState> Copy() => new(this);

    /// <summary>
    /// What could not be applied or is unknown belongs to it: a snapshot is only for the version of
    /// the program that made it.
    /// </summary>
    public FoldSnapshot<TState> Save() => new(
        State, Last, Count, Digest, [.. Newest], [.. _commandIds], [.. _unknown], Failed)
    {
        Unreadable = Unreadable,
    };

    /// <summary>Whether the writer of the next change did not know all that is applied.</summary>
    public bool IsConcurrent(PlacedChange next) => _newest.Values.Any(
        other => other.Log != next.Change.Log && other.Seq > next.SeenOf(other.Log));

    /// <summary>The commands with this id that any node has stored.</summary>
    public AuthorCommand[] Find(string commandId) =>
        [.. _commandIds.Where(known => known.Id == commandId)];

    /// <summary>Applies the next change in the order: all of its events, or none.</summary>
    public void Apply(PlacedChange placed)
    {
        var change = placed.Change;
        Last = placed.Place;
        if (_unknown.Contains(change.Log))
        {
            return;
        }

        var bytes = _rules.EventsOf(change);
        (UInt128 Exact, UInt128 Loose) sharedEvents = default;
        var events = placed.Decoded as ImmutableArray<TEvent>?;
        try
        {
            if (events is null && !_rules.TryRead(bytes, out events))
            {
                _unknown.Add(change.Log);
                Unreadable ??= new(change with { Events = null }, null);
                return;
            }

            placed.Decoded ??= change.Events is null ? null : events;
            var hashes = (
                CommandEvents.ExactHashOf(change.Mark, bytes.Span),
                CommandEvents.LooseHashOf(change.Mark, bytes.Span));
            if (!IsRepeat(change, hashes))
            {
                (State, var usesAuthor) = Apply(placed, events.Value);
                sharedEvents = usesAuthor ? default : hashes;
            }
        }
#pragma warning disable CA1031 // Not swallowed: it is reported, and fails on every node alike.
        catch (Exception e) when (e is not OutOfMemoryException)
#pragma warning restore CA1031
        {
            Failed = new(change with { Events = null }, $"{e.GetType().Name}: {e.Message}");
            Unreadable ??= events is null ? new(Failed.Change, e.Message) : null;
        }

        Remember(placed, sharedEvents);
    }

    /// <summary>
    /// An author's own id always counts once. No writer may annul a different command of another,
    /// so across authors the events must match too, and the first must have been applied without
    /// regard to who wrote them. Readers compute the hash; a writer's claim would prove nothing.
    /// </summary>
    private bool IsRepeat(EntityChange change, (UInt128 Exact, UInt128 Loose) events) =>
        change.CommandId is { } id && _commandIds.Any(known => known.Id == id
            && (known.Author.Equals(change.Author)
                || (events.Exact != 0 && known.Events == events.Exact)
                || (events.Loose != 0 && known.LooseEvents == events.Loose)));

    private (TState State, bool UsesAuthor) Apply(
        PlacedChange placed, ImmutableArray<TEvent> events)
    {
        var isConcurrent = IsConcurrent(placed);
        var (state, usesAuthor) = (State, false);
        for (var i = 0; i < events.Length; i++)
        {
            var context = new EventContext(placed, i, isConcurrent);
            state = _rules.Apply(state, events[i], context);
            usesAuthor |= context.WasAuthorUsed;
        }

        return (state, usesAuthor);
    }

    private void Remember(PlacedChange placed, (UInt128 Exact, UInt128 Loose) sharedEvents)
    {
        var change = placed.Change;

        // One that a checkpoint skipped comes after later ones of its log.
        _newest[change.Log] = _newest.TryGetValue(change.Log, out var last) && last.Seq > change.Seq
            ? last with { Stamp = placed.Place.Stamp }
            : new(change.Entry, change.Log, change.Seq, placed.Place.Stamp);
        Count++;
        Digest += placed.Digest;
        if (change.CommandId is { } id && !IsRepeat(change, events: default))
        {
            _commandIds.Enqueue(new(change.Author, id)
            {
                Content = change.Mark.Content,
                RepliesWithState = change.Mark.RepliesWithState,
                Events = sharedEvents.Exact,
                LooseEvents = sharedEvents.Loose,
            });
            if (_commandIds.Count > CommandIdsMax)
            {
                _commandIds.Dequeue();
            }
        }
    }
}
