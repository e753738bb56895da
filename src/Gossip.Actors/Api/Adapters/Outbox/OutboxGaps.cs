namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// The offsets that an outbox has passed without finding an event, and when to read them again. A
/// journal assigns an offset before the commit, so an event can still appear in a gap. Most gaps
/// are only events without the tag, so each is read three times and then closed.
/// </summary>
/// <param name="window">See <see cref="OutboxOptions.LateCommitWindow"/>.</param>
internal sealed class OutboxGaps(TimeSpan window)
{
    /// <summary>The ages at which a gap is read again, in milliseconds; the last read is first.
    /// </summary>
    private readonly long[] _ages =
        [.. new[] { window, window / 4, window / 20 }.Select(age => (long)age.TotalMilliseconds)];

    /// <summary>For each of those ages, the offset before which all gaps were read.</summary>
    private readonly long[] _readBefore = new long[3];

    /// <summary>In the order of their offsets.</summary>
    private readonly List<Gap> _open = [];
    private readonly HashSet<long> _found = [];
    private long _nextRead;

    /// <summary>The range that includes all open gaps; null if there are none.</summary>
    public OffsetRange? All => RangeOf(0, _open.Count);

    /// <summary>The number of the oldest record with an open gap; null if there is none.</summary>
    public long? OldestRecord => _open.Count == 0 ? null : _open[0].Record;

    /// <summary>Adds the gaps of a record, which follow all earlier ones.</summary>
    public void Open(IEnumerable<OffsetRange> gaps, long record, long time) =>
        _open.AddRange(gaps.Select(range => new Gap(range, record, time)));

    /// <summary>Notes that the events at these offsets were published.</summary>
    public void Fill(IEnumerable<long> offsets) => _found.UnionWith(offsets);

    /// <summary>Whether an event at this offset has been passed and was not published.</summary>
    public bool Contains(long offset)
    {
        var index = FirstEndingAfter(offset);
        return index < _open.Count && _open[index].Range.After < offset && !_found.Contains(offset);
    }

    /// <summary>Returns the ranges to read now, and counts them as read.</summary>
    /// <param name="now">Unix milliseconds.</param>
    public List<OffsetRange> TakeDue(long now)
    {
        List<OffsetRange> due = [];
        if (now < _nextRead)
        {
            return due;
        }

        // The gaps of many batches share one query.
        _nextRead = now + _ages[^1];
        var readBefore = 0L;
        for (var i = 0; i < _ages.Length; i++)
        {
            readBefore = Math.Max(readBefore, _readBefore[i]);
            var (first, newest) = (FirstEndingAfter(readBefore), now - _ages[i]);
            var end = _open.FindIndex(first, gap => gap.Time > newest);
            if (RangeOf(first, end < 0 ? _open.Count : end) is { } range)
            {
                due.Add(range);
                readBefore = range.Before;
            }

            _readBefore[i] = readBefore;
        }

        return due;
    }

    /// <summary>Forgets the gaps that were read for the last time.</summary>
    public void CloseExpired()
    {
        _open.RemoveRange(0, FirstEndingAfter(_readBefore[0]));
        _found.RemoveWhere(offset => offset < _readBefore[0]);
    }

    private OffsetRange? RangeOf(int first, int end) =>
        first < end ? new(_open[first].Range.After, _open[end - 1].Range.Before) : null;

    private int FirstEndingAfter(long offset)
    {
        var (low, high) = (0, _open.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _open[middle].Range.Before > offset ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private readonly record struct Gap(OffsetRange Range, long Record, long Time);
}
