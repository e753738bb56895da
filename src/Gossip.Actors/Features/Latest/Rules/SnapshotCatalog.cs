namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Decides which of the whole snapshots of a topic count.</summary>
internal sealed class SnapshotCatalog(AppliedSlots slots)
{
    /// <summary>The valid snapshots that none has replaced, in the order of delivery.</summary>
    private readonly List<LatestSnapshot> _valid = [];
    private readonly HashSet<LatestSnapshot> _unreached = [];
    private readonly List<LatestSnapshot> _withdrawn = [];

    /// <summary>Whether a withdrawn snapshot covers slots that no valid one does.</summary>
    public bool NeedsReplacement => _withdrawn.Count > 0;

    public static VectorClock CoverOf(IEnumerable<LatestSnapshot> snapshots) =>
        snapshots.Aggregate(VectorClock.Zero, (cover, snapshot) => cover.Merge(snapshot.Cover));

    public bool IsWithdrawn(LatestSnapshot snapshot) => _withdrawn.Contains(snapshot);

    public void Add(LatestSnapshot snapshot)
    {
        _valid.Add(snapshot);
        _unreached.Add(snapshot);
        DropReplaced([snapshot]);
    }

    /// <summary>Adds a snapshot that has counted here, in case it is no longer valid.</summary>
    public void AddWithdrawn(LatestSnapshot snapshot) => _withdrawn.Add(snapshot);

    /// <summary>Returns the snapshots that count. Call it when all entries are applied.</summary>
    public List<LatestSnapshot> FindCounting()
    {
        if (_unreached.Count > 0)
        {
            DropReplaced([]);
        }

        var counting = _valid.FindAll(snapshot => !_unreached.Contains(snapshot));
        if (_withdrawn.Count > 0)
        {
            AddIndispensable(counting);
        }

        return counting;
    }

    /// <summary>
    /// Compares only the pairs that no earlier call has compared, because a writer can add any
    /// number of snapshots that do not replace each other.
    /// </summary>
    private void DropReplaced(List<LatestSnapshot> added)
    {
        var reached = _unreached.Where(snapshot => slots.HasReached(snapshot.Cover)).ToHashSet();
        _unreached.ExceptWith(reached);
        HashSet<LatestSnapshot> replaced = [];
        for (var index = _valid.Count - 1; index >= 0; index--)
        {
            var snapshot = _valid[index];
            if (!_unreached.Contains(snapshot) && !replaced.Contains(snapshot))
            {
                var candidates = reached.Contains(snapshot) ? _valid : added;
                replaced.UnionWith(candidates.Where(other => Replaces(snapshot, other)));
            }
        }

        _valid.RemoveAll(replaced.Contains);
        _unreached.ExceptWith(replaced);
    }

    /// <summary>
    /// If two snapshots cover each other, one has claimed slots of the future. That is the one
    /// which came first, because an honest snapshot is delivered after all that it covers.
    /// </summary>
    private bool Replaces(LatestSnapshot one, LatestSnapshot other) =>
        one.CoversFirstPartOf(other)
        && (!other.CoversFirstPartOf(one) || _valid.IndexOf(one) > _valid.IndexOf(other));

    /// <summary>
    /// Adds the withdrawn snapshots that stand for missing entries. It prefers old ones, because
    /// the author's last snapshot may be the reason why it was revoked.
    /// </summary>
    private void AddIndispensable(List<LatestSnapshot> counting)
    {
        var cover = CoverOf(counting);
        _withdrawn.RemoveAll(snapshot => !slots.HasSlotBetween(cover, snapshot.Cover));
        foreach (var snapshot in _withdrawn.OrderBy(snapshot => snapshot.Place.First))
        {
            if (slots.HasGapBetween(cover, snapshot.Cover))
            {
                counting.RemoveAll(snapshot.CoversFirstPartOf);
                counting.Add(snapshot);
                cover = CoverOf(counting);
            }
        }
    }
}
