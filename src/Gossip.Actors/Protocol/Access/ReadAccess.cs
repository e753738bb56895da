using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>Identities that may read a topic, as far as this node knows its policy.</summary>
internal sealed class ReadAccess
{
    /// <summary>
    /// For a public topic, and for one of which nothing is held yet, not even its policy.
    /// </summary>
    public static readonly ReadAccess Everyone = new(null);

    public static readonly ReadAccess Nobody = new([]);

    private readonly ImmutableSortedSet<Did>? _some;

    private ReadAccess(ImmutableSortedSet<Did>? some) => _some = some;

    public static ReadAccess Of(IEnumerable<Did> some) => new([.. some]);

    public bool Allow(Did peer) => _some is null || _some.Contains(peer);

    /// <summary>Selects the items of the allowed keys, by visiting the smaller collection.
    /// </summary>
    internal IEnumerable<T> SelectFrom<T>(ILookup<Did, T> items) => _some?.Count < items.Count
        ? _some.SelectMany(key => items[key])
        : items.Where(group => Allow(group.Key)).SelectMany(group => group);

    /// <summary>These readers without some keys; a topic that is open to everyone stays so.
    /// </summary>
    internal ReadAccess Except(ImmutableSortedSet<Did> keys) =>
        _some is null || keys.IsEmpty ? this : new(_some.Except(keys));

    public bool IsSame(ReadAccess other) => ReferenceEquals(this, other)
        || (_some is not null && other._some is not null && _some.SetEquals(other._some));
}
