namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// A short run of the entries that a reader has passed, and the frontier before them. The cursor of
/// a message is computed from it on demand, at any later time and on any thread. The reader only
/// appends, and begins another run when this one is full, so a message keeps little memory alive.
/// </summary>
/// <param name="writer">Writes the cursors.</param>
/// <param name="before">What the reader had passed and been told before this run.</param>
/// <param name="last">The last entry before this run.</param>
internal sealed class CursorTrail(
    CursorWriter writer, CursorContent.Portable before, PlaceAnchor? last)
    : ReadMark.ISource
{
    private const int Capacity = 128;

    private readonly Passed[] _entries = new Passed[Capacity];

    /// <summary>The last result, because most readers ask for each cursor in turn.</summary>
    private volatile Folded _folded = new(0, before);

    private int _count;

    public bool IsFull => _count == Capacity;

    public MessageFrontier Reported => before.Reported;

    /// <summary>All that the reader has passed.</summary>
    public MessageFrontier Seen => SeenBefore(_count);

    private PlaceAnchor? Last => _count == 0 ? last : _entries[_count - 1].Place;

    public ReadMark Add(LogKey log, DeliveredEntry delivered, bool isAhead)
    {
        var (position, entry) = delivered;
        _entries[_count] = new(
            log, entry.Header.Seq, position, entry.Header.Time, entry.PayloadCount,
            LogAnchor.CheckOf(entry.Id), isAhead);
        return new(this, _count++);
    }

    /// <summary>Begins the next run.</summary>
    public CursorTrail Continue(MessageFrontier nowReported) =>
        new(writer, PassedBefore(_count) with { Reported = nowReported }, Last);

    /// <summary>Begins the next run without some logs.</summary>
    public CursorTrail Without(MessageFrontier logs) =>
        new(writer, PassedBefore(_count).WithoutLogsOf(logs), Last);

    /// <summary>The cursor after all entries so far, which end at this offset.</summary>
    public string CursorAt(MessageOffset? offset) =>
        writer.Write(PassedBefore(_count), offset, Last);

    public string CursorAfter(int entry, int index)
    {
        var passed = _entries[entry];
        var (log, seq, position, _, count, _, _) = passed;
        var earlier = PassedBefore(entry);
        var end = new MessageSlot(seq, index).Next(count);
        var cursor = earlier with
        {
            Seen = earlier.Seen.Add(new(log, new(seq, 0), end)),
            Anchors = earlier.Anchors.SetItem(log, passed.Move(earlier.Anchors)),
        };
        return writer.Write(cursor, MessageOffset.After(new(position, index), count), passed.Place);
    }

    public MessageFrontier SeenBefore(int entry) => PassedBefore(entry).Seen;

    private CursorContent.Portable PassedBefore(int entry)
    {
        var (next, earlier) =
            _folded is var folded && folded.Entries <= entry ? folded : new(0, before);
        if (next == entry)
        {
            return earlier;
        }

        // The entries of a log mostly follow each other, also where several logs alternate.
        var ranges = new List<MessageRange>();
        var anchors = earlier.Anchors.ToBuilder();
        foreach (var passed in _entries.AsSpan(next..entry))
        {
            var (log, seq) = (passed.Log, passed.Seq);
            anchors[log] = passed.Move(anchors);
            var at = ranges.Count - 1;
            while (at >= 0 && ranges[at].Log != log)
            {
                at--;
            }

            if (at >= 0 && ranges[at].To.Seq == seq)
            {
                ranges[at] = ranges[at] with { To = new(seq + 1, 0) };
            }
            else
            {
                ranges.Add(new(log, new(seq, 0), new(seq + 1, 0)));
            }
        }

        var all = earlier with
        {
            Seen = earlier.Seen.Union(MessageFrontier.Of(ranges)),
            Anchors = anchors.ToImmutable(),
        };
        _folded = new(entry, all);
        return all;
    }

    private readonly record struct Passed(
        LogKey Log, long Seq, long Position, long Time, int Messages, uint Check, bool WasAhead)
    {
        public PlaceAnchor Place => new(Position, Check);

        /// <summary>Returns the anchor of this entry's log once the entry is passed.</summary>
        public LogAnchor Move(IReadOnlyDictionary<LogKey, LogAnchor> anchors) =>
            anchors.GetValueOrDefault(Log)
                .MoveTo(LogAnchor.Of(Seq, Time, Check) with { WasAhead = WasAhead });
    }

    private sealed record Folded(int Entries, CursorContent.Portable Cursor);
}
