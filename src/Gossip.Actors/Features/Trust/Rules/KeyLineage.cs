namespace Gossip.Actors.Features.Trust.Rules;

/// <summary>
/// Keys that belong to one author, by their rotations. Every rotation counts, in any order of
/// arrival; a key that names two successors has both, as in a policy.
/// </summary>
internal sealed class KeyLineage
{
    private readonly Dictionary<Did, SortedSet<Did>> _successors = [];
    private readonly Dictionary<Did, SortedSet<Did>> _predecessors = [];

    /// <summary>Number of rotations.</summary>
    public int Count { get; private set; }

    public IEnumerable<Did> Rotated => _successors.Keys;

    /// <summary>Adds a rotation; true when it is new.</summary>
    public bool Add(Did old, Did successor)
    {
        if (old.Equals(successor) || !SetOf(_successors, old).Add(successor))
        {
            return false;
        }

        SetOf(_predecessors, successor).Add(old);
        Count++;
        return true;
    }

    /// <summary>Removes the rotations of a key; returns how many there were.</summary>
    public int Forget(Did old)
    {
        if (!_successors.Remove(old, out var named))
        {
            return 0;
        }

        foreach (var successor in named)
        {
            _predecessors[successor].Remove(old);
        }

        Count -= named.Count;
        return named.Count;
    }

    public bool IsRotated(Did who) => _successors.ContainsKey(who);

    /// <summary>Returns the key itself and every key before it, the nearest first.</summary>
    public IReadOnlyList<Did> Before(Did who) => Follow(who, _predecessors);

    /// <summary>Returns the keys that replace this one; itself when it was not rotated.</summary>
    public IEnumerable<Did> Heirs(Did who) => IsRotated(who)
        ? Follow(who, _successors).Where(heir => !IsRotated(heir))
        : [who];

    private static SortedSet<Did> SetOf(Dictionary<Did, SortedSet<Did>> all, Did who)
    {
        if (!all.TryGetValue(who, out var set))
        {
            all.Add(who, set = []);
        }

        return set;
    }

    private static IReadOnlyList<Did> Follow(Did who, Dictionary<Did, SortedSet<Did>> next) =>
        KeySuccession.Follow(who, key => next.GetValueOrDefault(key) ?? []);
}
