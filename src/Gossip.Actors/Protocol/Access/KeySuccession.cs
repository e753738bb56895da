namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Tracks which key replaced which, for each invitation. Every signed rotation that is held counts,
/// also past a fork of its log, so the set of successors only grows. A rotation applies to the
/// invitation that its log carries. A replaced key may not read any more, and never comes back. If
/// a key names two successors, both count: a thief gains nothing by being first, and the owner
/// revokes the wrong one.
/// </summary>
internal sealed class KeySuccession
{
    private readonly HashSet<EntryId> _held = [];
    private readonly Dictionary<(InvitationId Admission, Did Old), SortedSet<Entry>> _byOld = [];

    private static readonly Comparer<Entry> BySlot = Comparer<Entry>.Create((one, other) =>
        (one.Header.Seq, one.Id).CompareTo((other.Header.Seq, other.Id)));

    public bool IsEmpty => _held.Count == 0;

    public IEnumerable<Entry> All => _byOld.Values.SelectMany(rotations => rotations);

    public bool Holds(EntryId id) => _held.Contains(id);

    /// <summary>Adds a rotation that is not held yet.</summary>
    public void Add(Entry entry)
    {
        _held.Add(entry.Id);
        var key = (entry.Header.Log.Invitation, entry.Header.Log.Author);
        if (!_byOld.TryGetValue(key, out var rotations))
        {
            _byOld.Add(key, rotations = new(BySlot));
        }

        rotations.Add(entry);
    }

    public IEnumerable<Entry> Of(LogId log) =>
        _byOld.TryGetValue((log.Invitation, log.Author), out var rotations)
            ? rotations.Where(e => e.Header.Log == log)
            : [];

    public IEnumerable<Did> PredecessorsOf(Did who) => All
        .Where(e => e.Header.Statement!.Successor.Equals(who)).Select(e => e.Header.Log.Author);

    /// <summary>Whether this key named a successor under this invitation.</summary>
    public bool IsRotated(InvitationId invitation, Did who) =>
        _byOld.ContainsKey((invitation, who));

    /// <summary>
    /// Keys whose logs may carry this invitation: the invited one, then every successor, in the
    /// order of the slots that name them.
    /// </summary>
    public IReadOnlyList<Did> Authors(InvitationId invitation, Did first) =>
        !IsRotated(invitation, first)
            ? [first]
            : Follow(first, old => (_byOld.GetValueOrDefault((invitation, old)) ?? [])
                .Select(e => e.Header.Statement!.Successor));

    /// <summary>
    /// Keys that hold this invitation now: all its authors that were not replaced.
    /// </summary>
    public IEnumerable<Did> Holders(InvitationId invitation, Did first) =>
        Authors(invitation, first).Where(who => !IsRotated(invitation, who));

    /// <summary>
    /// Returns a key and all that are reached from it, the nearest first; each once, since keys may
    /// name each other.
    /// </summary>
    public static IReadOnlyList<Did> Follow(Did first, Func<Did, IEnumerable<Did>> next)
    {
        var found = new List<Did> { first };
        for (var i = 0; i < found.Count; i++)
        {
            found.AddRange(next(found[i]).Except(found).ToArray());
        }

        return found;
    }
}
