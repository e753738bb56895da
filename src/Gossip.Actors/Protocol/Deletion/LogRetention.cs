using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// The portions of one log that a sweep may delete, from its beginning. Entries are read only when
/// the sweep reaches them, so a sweep costs about as much as it deletes.
/// </summary>
internal sealed class LogRetention
{
    /// <summary>The entries of the first read. Each further read has twice as many.</summary>
    private const int FirstPageEntries = 32;

    private readonly Queue<Portion> _portions;
    private readonly SegmentLength _segmentLength;
    private readonly long _floorMost;
    private readonly long _bytesAbove;
    private readonly bool _keepsWholeSegments;
    private long _unreadFrom;
    private long _entries;
    private int _pageEntries = FirstPageEntries;
    private PortionAge _estimate;
    private long _position;

    /// <summary>For a log whose portions are all known.</summary>
    public LogRetention(Segment[] segments, IEnumerable<Portion> portions)
    {
        Log = segments[0].Log;
        _segmentLength = segments[0].Length;
        Bytes = segments.Sum(segment => segment.Bytes);
        _entries = segments.Sum(segment => segment.Entries);
        _portions = new(portions);
        _bytesAbove = Bytes - _portions.Sum(portion => portion.Bytes);
    }

    /// <summary>For a log in a store that dates its entries.</summary>
    public LogRetention(
        Segment[] segments, DeletableRange range, bool keepsWholeSegments, SweepClock clock)
        : this(segments, [])
    {
        _floorMost = range.FloorMost;
        _keepsWholeSegments = keepsWholeSegments;
        _unreadFrom = range.First.Seq;
        (_estimate, _position) = (clock.AgeOf(range.First), range.First.Position);
        _bytesAbove = segments
            .Where(segment => segment.Number > _segmentLength.NumberOf(_floorMost - 1))
            .Sum(segment => segment.Bytes);
        if (range.Floor < _floorMost && _floorMost <= _unreadFrom)
        {
            // Only slots that no peer could serve are left. Peers need not be asked for them once
            // the entry after them is due.
            _portions.Enqueue(new(_floorMost, 0, 0, _estimate) { Position = _position });
        }
    }

    public LogId Log { get; }

    /// <summary>The stored bytes, without those that were selected.</summary>
    public long Bytes { get; private set; }

    /// <summary>The floor that deletes what was selected; 0 if nothing was.</summary>
    public long Floor { get; private set; }

    public bool HasMore => _portions.Count > 0 || NeedsPage;

    /// <summary>Whether <see cref="NextPage"/> must be read before more can be selected.</summary>
    public bool NeedsPage => _portions.Count == 0 && _unreadFrom < _floorMost;

    /// <summary>The age of the next portion. It is an estimate while a page is needed.</summary>
    public PortionAge NextAge => _portions.TryPeek(out var next) ? next.Age : _estimate;

    /// <summary>The position of the next portion. It is an estimate while a page is needed.
    /// </summary>
    public long NextPosition => _portions.TryPeek(out var next) ? next.Position : _position;

    /// <summary>The floor that deletes the next portion; the least, while a page is needed.
    /// </summary>
    public long NextFloor => _portions.TryPeek(out var next) ? next.Floor : _unreadFrom + 1;

    /// <summary>The bytes that are known to stay, however old they become.</summary>
    public long UndeletableBytes => HasMore ? _bytesAbove : Bytes;

    /// <summary>The size of the log's last entry if only that is left; otherwise 0.</summary>
    public long LastEntryBytes => _entries == 1 && !HasMore ? Bytes : 0;

    public DateQuery NextPage => _keepsWholeSegments
        ? new(Log, new(_unreadFrom, NextBoundary - 1), (int)_segmentLength.Slots)
        : new(Log, new(_unreadFrom, _floorMost - 1), _pageEntries);

    private long NextBoundary => _segmentLength.FloorAt(_unreadFrom) + _segmentLength.Slots;

    /// <summary>Adds the answer to <see cref="NextPage"/>, which must not be empty.</summary>
    public void AddPage(ImmutableArray<DatedEntry> page, SweepClock clock)
    {
        if (_keepsWholeSegments)
        {
            AddSegment(page, clock);
            return;
        }

        foreach (var entry in page)
        {
            var portion = new Portion(entry.Seq + 1, 1, entry.Bytes, clock.AgeOf(entry));
            _portions.Enqueue(portion with { Position = entry.Position });
        }

        _unreadFrom = page.Length < _pageEntries ? _floorMost : page[^1].Seq + 1;
        _pageEntries *= 2;
    }

    public Portion SelectNext()
    {
        var portion = _portions.Dequeue();

        // The segments of an application's own store are input, and have no such limit.
        Invariant.Holds(
            _floorMost == 0 || (portion.Floor > Floor && portion.Floor <= _floorMost),
            $"{Log} was selected up to {portion.Floor}, out of order or beyond {_floorMost}");
        Floor = portion.Floor;
        Bytes -= portion.Bytes;
        _entries -= portion.Entries;
        (_estimate, _position) = (portion.Age, portion.Position);
        return portion;
    }

    private void AddSegment(ImmutableArray<DatedEntry> page, SweepClock clock)
    {
        _unreadFrom = NextBoundary;
        var age = page.Select(clock.AgeOf).Aggregate(PortionAge.Youngest);
        _portions.Enqueue(new(_unreadFrom, page.Length, page.Sum(entry => entry.Bytes), age)
        {
            Position = page.Max(entry => entry.Position),
        });
    }
}
