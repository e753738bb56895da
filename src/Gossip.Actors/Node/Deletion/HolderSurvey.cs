using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>What the sources of the <see cref="HolderList"/> know of a topic in one sweep.
/// </summary>
internal sealed class HolderSurvey(
    Signal.TopicCarried report, Signal.StorageMeasured measured, DeletionCause causes,
    ImmutableArray<ConsumerOffset> rows, ConcurrentDictionary<string, HolderRecord> records)
{
    private readonly Dictionary<string, ConsumerOffset> _rows =
        rows.ToDictionary(row => row.Name, StringComparer.Ordinal);

    public TopicRef Topic => new(report.Topic, report.Name);

    public Signal.TopicCarried Report => report;

    /// <summary>The causes for which entries may be deleted.</summary>
    public DeletionCause Causes => causes;

    /// <summary>The logs from which entries may be deleted.</summary>
    public IEnumerable<LogId> Logs => measured.Segments.Select(segment => segment.Log).Distinct();

    /// <summary>The named subscriptions and the marks of this node.</summary>
    public ImmutableArray<ConsumerOffset> Rows => rows;

    public ConsumerOffset? FindMark(Holder holder) =>
        _rows.GetValueOrDefault(HolderRecord.MarkOf(holder));

    public HolderRecord RecordOf(Holder holder) =>
        records.GetOrAdd(HolderRecord.MarkOf(holder), _ => new());
}

/// <summary>A holder as one sweep finds it.</summary>
/// <param name="Hold">What it needs.</param>
/// <param name="IsPresent">Whether it is running or connected.</param>
internal sealed record Sighting(Hold Hold, bool IsPresent)
{
    /// <summary>A change shows that it has been running, also if that was elsewhere.</summary>
    public object? Progress { get; init; }

    /// <summary>Whether entries that it needs are gone; null if its position tells that.</summary>
    public bool? IsOvertaken { get; init; }

    /// <summary>For a peer, the position up to which it has everything. It is stored.</summary>
    public long Confirmed { get; init; }
}
