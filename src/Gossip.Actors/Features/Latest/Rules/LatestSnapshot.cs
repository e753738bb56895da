namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>What a snapshot says.</summary>
/// <param name="Cover">The last slot of each log whose writes it replaces.</param>
/// <param name="Writes">
/// The winning write of each key, without old deletions, in the ordinal order of the keys.
/// </param>
internal sealed record SnapshotContent(VectorClock Cover, IReadOnlyList<KeyedWrite> Writes);

/// <summary>The slots that hold the parts of a snapshot, among other messages.</summary>
internal sealed record SnapshotPlace(LogId Log, long First, long Last);

/// <summary>A snapshot of which this node has all parts.</summary>
internal sealed class LatestSnapshot(SnapshotPlace place, SnapshotContent content)
{
    public SnapshotPlace Place => place;

    public VectorClock Cover => content.Cover;

    public IReadOnlyList<KeyedWrite> Writes => content.Writes;

    public bool CoversFirstPartOf(LatestSnapshot other) =>
        Cover.Get(other.Place.Log) >= other.Place.First;

    /// <summary>
    /// Whether its author had seen the write and left it out. This keeps a deleted value away after
    /// the deletion itself is forgotten.
    /// </summary>
    public bool Voids(KeyedWrite write) =>
        Cover.Get(write.Dot.Log) >= write.Dot.Seq && Find(write.Key)?.IsSame(write) != true;

    public KeyedWrite? Find(string key)
    {
        var (low, high) = (0, Writes.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = string.CompareOrdinal(Writes[middle].Key, key);
            if (order == 0)
            {
                return Writes[middle];
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return null;
    }
}
