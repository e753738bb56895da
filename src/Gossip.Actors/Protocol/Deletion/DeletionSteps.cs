using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Divides a deletion into steps, each of which is one commit. Publishers wait for that commit, and
/// SQLite overwrites every deleted byte through its write-ahead log, so both rows and bytes count.
/// </summary>
internal sealed class DeletionSteps
{
    public const int EntriesMax = 16 * 1024;
    public const int BytesMax = 16 * 1024 * 1024;

    /// <summary>The least that deleting from a log costs, in entries.</summary>
    public const int CostMin = 16;

    private readonly List<Dictionary<LogId, long>> _steps = [];
    private long _entries;
    private long _bytes;

    public int Count => _steps.Count;

    private bool IsFull => _steps.Count == 0 || _entries >= EntriesMax || _bytes >= BytesMax;

    /// <summary>Adds the deletion of the next entries of a log, which lie below a floor.</summary>
    public void Add(Dot floor, long entries, long bytes)
    {
        if (IsFull)
        {
            _steps.Add([]);
            (_entries, _bytes) = (0, 0);
        }

        _entries += _steps[^1].ContainsKey(floor.Log) ? entries : Math.Max(entries, CostMin);
        _bytes += bytes;
        _steps[^1][floor.Log] = floor.Seq;
    }

    /// <summary>Returns how many entries of a size can be added at once; at least one.</summary>
    public long RoomFor(long entryBytes)
    {
        var (entries, bytes) = IsFull ? (0, 0) : (_entries, _bytes);
        return Math.Clamp((BytesMax - bytes) / Math.Max(1, entryBytes), 1, EntriesMax - entries);
    }

    /// <summary>Returns the floors of one step after the other, and begins again.</summary>
    public ImmutableArray<ImmutableArray<Dot>> Drain()
    {
        ImmutableArray<ImmutableArray<Dot>> steps =
        [
            .. _steps.Select(step => step.OrderBy(floor => floor.Key)
                .Select(floor => new Dot(floor.Key, floor.Value)).ToImmutableArray()),
        ];
        _steps.Clear();
        return steps;
    }
}
