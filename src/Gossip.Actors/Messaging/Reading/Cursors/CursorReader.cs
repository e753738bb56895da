using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// One reader's way through a topic: it leaves out what the reader's start covers, and gives each
/// message its cursor. The caller passes every entry that it gets to <see cref="Begin"/>, before it
/// reads on. Not thread-safe.
/// </summary>
internal sealed class CursorReader
{
    private const int SweepsPerPeriod = 8;

    /// <summary>A cursor with no more steps than this needs no place to be resumed.</summary>
    private const int FewSteps = 128;

    private readonly TopicName _name;
    private readonly TopicReader _reader;
    private readonly TopicFrontiers _frontiers;
    private readonly BranchWatch _branches;
    private readonly Dictionary<LogId, LogKey> _keys = [];
    private readonly HeadRefresh _heads;
    private readonly ICursorCatchUp _catchUp;
    private readonly TimeProvider _time;

    /// <summary>Whether the store's count of missed entries is used, and not the cursor's.
    /// </summary>
    private readonly bool _isFromOffset;

    private MessageFrontier? _covered;
    private TimeSpan _sweepAt;
    private CursorTrail _trail;
    private MessageFrontier _reported;
    private long _after;
    private long _missed;
    private bool _isPassingOver;

    private CursorReader(
        TopicName name, TopicReader reader, TopicFrontiers frontiers, ReadStart start,
        CursorTrail trail, HeadRefresh heads, ICursorCatchUp catchUp, TimeProvider time)
    {
        (_name, _reader, _frontiers, _trail) = (name, reader, frontiers, trail);
        (Start, _after) = (start.Offset, start.Offset.Position);
        (_covered, _reported) = (start.Cursor?.Seen, trail.Reported);
        _branches = new(frontiers, start.Cursor ?? CursorContent.Portable.Empty);
        (_heads, _catchUp, _time) = (heads, catchUp, time);

        // In a memory topic, empty positions also stand for entries that no log shows any more.
        _isFromOffset = start.IsFromOffset || name.IsInMemory;
    }

    /// <summary>The place before the first message.</summary>
    public MessageOffset Start { get; private set; }

    /// <summary>The last position that was read or passed over.</summary>
    public long Position => _after;

    /// <summary>The cursor of the start, and later that of all entries that were begun.</summary>
    /// <remarks>A cursor of a memory topic has no place while a warning is still to be given, so
    /// that the next reader gives it.</remarks>
    public string Cursor => _name.IsInMemory && _missed > 0
        ? _trail.CursorAt(null)
        : _trail.CursorAt(_after == Start.Position ? Start : new(_after, 0));

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static async Task<CursorReader> OpenAsync(
        TopicRef topic, TopicReader reader, TopicFrontiers frontiers, ReadStart start,
        ICursorCatchUp catchUp, TimeProvider time, CancellationToken stop)
    {
        var gaps = frontiers.Gaps;
        var history = await reader.HistoryAsync(stop).ConfigureAwait(false);

        // A reader that starts after all empty positions has not asked for what they stand for.
        var before = start.Cursor ?? new(
            (await frontiers.BeforeAsync(start.Offset, stop).ConfigureAwait(false))
                .Union(start.Withdrawn),
            start.Offset.Position >= history.ForgottenTo ? gaps : MessageFrontier.Empty);
        var heads = new HeadRefresh(frontiers);
        await heads.RenewAsync(stop).ConfigureAwait(false);
        PlaceAnchor? last = null;
        if (!topic.Name.IsInMemory)
        {
            before = await frontiers.Branches.AnchorAsync(before, isAssumed: start.IsResumed, stop)
                .ConfigureAwait(false);
            var position = start.Offset.Position + Math.Sign(start.Offset.Messages);
            last = before.Seen.StepCount + before.Reported.StepCount > FewSteps
                ? await PlaceAnchor.ReadAsync(reader, position, stop).ConfigureAwait(false)
                : null;
        }

        var writer = new CursorWriter(topic.Id, history.Id, frontiers, time)
        {
            IsInMemory = topic.Name.IsInMemory,
        };
        var opened = new CursorReader(
            topic.Name, reader, frontiers, start, new(writer, before, last), heads, catchUp, time);
        if (start is { Cursor: { } cursor, IsFromOffset: false })
        {
            await opened.CountDeletedAsync(cursor.Seen, stop).ConfigureAwait(false);
        }

        opened._missed = Math.Max(opened._missed, start.MayHaveMissed ? 1 : 0);
        if (topic.Name.IsInMemory)
        {
            opened.DropForgottenLogs();
        }

        return opened;
    }

    /// <summary>
    /// Whether the start covers a message. The reader has also seen all messages before the current
    /// one in this node's order.
    /// </summary>
    public bool HasSeen(LogKey log, MessageSlot slot) => _covered?.Contains(log, slot) == true;

    /// <summary>Whether the reader had gone past a message before it was withdrawn.</summary>
    public bool HasPassed(WithdrawnOriginal original) =>
        _trail.Seen.Contains(original.Log, original.Slot)
        && (original.IsUnique || !HasSeen(original.Log, original.Slot)
            || _branches.IsProven(original.Log));

    /// <summary>The index of the first message to deliver of an entry.</summary>
    public int FirstIndexOf(DeliveredEntry entry) => _covered is null
        ? Start.FirstIndexAt(entry.Position)
        : ReadStart.CountCovered(_covered, KeyOf(entry), entry.Entry);

    /// <summary>Keeps cursors valid on other nodes while the topic gains logs.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task RefreshAsync(DeliveredEntry entry, CancellationToken stop) =>
        _heads.RenewIfDueAsync(entry, stop);

    /// <summary>Notes that the reader has reached an entry.</summary>
    public ReadMark Begin(DeliveredEntry entry)
    {
        if (entry.Missed is not null && _covered is null)
        {
            _reported = _frontiers.Deleted.Union(_frontiers.Gaps);
        }

        if (_trail.IsFull || entry.Missed is not null)
        {
            _trail = _trail.Continue(entry.Missed is null ? _trail.Reported : _reported);
        }

        if (_name.IsInMemory)
        {
            DropForgottenLogs();
        }

        var isAhead = _frontiers.Branches.MayBeAhead(entry.Entry.Header.Time);
        return _trail.Add(KeyOf(entry), entry, isAhead);
    }

    /// <summary>Returns the remaining entries, and then new ones as they arrive.</summary>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public IAsyncEnumerable<DeliveredEntry> FollowAsync(
        ReaderProgress progress, CancellationToken stop) => _covered is null
        ? _reader.FollowAsync(_name, _after, progress, stop)
        : FollowUncoveredAsync(progress, stop);

    /// <summary>Reads the next entries without waiting; none at the end of the topic.</summary>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public async Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        int entriesMax, CancellationToken stop)
    {
        while (true)
        {
            await _reader.CheckAsync(_name, _after, stop).ConfigureAwait(false);

            // One old entry that the reader lacks must not make it read all that follows.
            if (_isPassingOver && !_isFromOffset)
            {
                var seen = _trail.Seen;
                _after = Math.Max(_after, await _frontiers
                    .LocateAsync(seen, MessageRange.AllBuckets, stop).ConfigureAwait(false));
                await CountDeletedAsync(seen, stop).ConfigureAwait(false);
            }

            var page = await _reader.ReadAsync(_after, entriesMax, stop).ConfigureAwait(false);
            if (await _branches.FindOtherBranchesAsync(page, KeyOf, stop).ConfigureAwait(false)
                is { IsEmpty: false } logs)
            {
                await ReadAgainAsync(logs, stop).ConfigureAwait(false);
                continue;
            }

            _after = page.IsEmpty ? _after : page[^1].Position;
            var uncovered = _covered is null
                ? page
                : await UncoveredAsync(page, stop).ConfigureAwait(false);
            _isPassingOver = uncovered.Length < page.Length / 2.0 && _after < _reader.Newest;
            if (page.IsEmpty || !uncovered.IsEmpty)
            {
                return uncovered;
            }
        }
    }

    private async IAsyncEnumerable<DeliveredEntry> FollowUncoveredAsync(
        ReaderProgress progress, [EnumeratorCancellation] CancellationToken stop)
    {
        for (var through = _after; ;)
        {
            progress.AdvanceTo(through);
            await _reader.WaitBeyondAsync(through, stop).ConfigureAwait(false);
            var newest = _reader.Newest;
            var page = await ReadAsync(_reader.PageEntries, stop).ConfigureAwait(false);
            foreach (var entry in page)
            {
                progress.AdvanceTo(entry.Position - 1);
                yield return entry;
            }

            through = page.IsEmpty ? Math.Max(_after, newest) : _after;
        }
    }

    private async ValueTask<ImmutableArray<DeliveredEntry>> UncoveredAsync(
        ImmutableArray<DeliveredEntry> page, CancellationToken stop)
    {
        // The store counts all deleted entries, also those that the reader has seen elsewhere.
        if (page.FirstOrDefault(entry => entry.Missed is not null)?.Missed is { } missed)
        {
            if (!_isFromOffset)
            {
                await CountDeletedAsync(_trail.Seen, stop).ConfigureAwait(false);

                // Logs that never arrived count only here. Most were gone before the node joined.
                CountMissed(_frontiers.Missing.WithoutLogsOf(_frontiers.Delivered)
                    .Beyond(_trail.Seen));
            }
            else
            {
                _missed += missed.Count;
                _reported = _reported.Union(
                    await _frontiers.DeletedBeyondAsync(_trail.Seen, stop).ConfigureAwait(false));
            }
        }

        var uncovered = ImmutableArray.CreateBuilder<DeliveredEntry>(page.Length);
        foreach (var entry in page.Where(entry => !IsCovered(entry)))
        {
            uncovered.Add(_missed == 0 && entry.Missed is null
                ? entry
                : entry with { Missed = _missed == 0 ? null : new(_missed, entry.Position) });
            _missed = 0;
        }

        return uncovered.DrainToImmutable();
    }

    /// <summary>Goes back to the first entry of some logs, and passes over all others.</summary>
    private async Task ReadAgainAsync(MessageFrontier logs, CancellationToken stop)
    {
        _catchUp.WarnOfOtherBranch();
        _trail = _trail.Without(logs);
        _reported = _reported.WithoutLogsOf(logs);
        _covered = _trail.Seen;
        _after = await _frontiers.LocateAsync(_covered, MessageRange.AllBuckets, stop)
            .ConfigureAwait(false);
        Start = new(_after, 0);
        await CountDeletedAsync(_covered, stop).ConfigureAwait(false);
    }

    /// <summary>Keeps the cursors of a memory topic short. It looks at intervals.</summary>
    private void DropForgottenLogs()
    {
        var now = _time.GetElapsedTime(0);
        if (now < _sweepAt)
        {
            return;
        }

        _sweepAt = now + (_frontiers.MemoryPeriod / SweepsPerPeriod) ?? now;
        _keys.Clear();
        if (_frontiers.FindForgotten(_trail.Seen.Union(_reported), now) is { IsEmpty: false } logs)
        {
            _trail = _trail.Without(logs);
            _reported = _reported.WithoutLogsOf(logs);
        }
    }

    private async Task CountDeletedAsync(MessageFrontier seen, CancellationToken stop) =>
        CountMissed(await _frontiers.DeletedBeyondAsync(seen, stop).ConfigureAwait(false));

    private void CountMissed(MessageFrontier deleted)
    {
        _missed += deleted.Except(_reported).CountEntries();
        _reported = _reported.Union(deleted);
    }

    /// <summary>The range of a whole entry also covers the places after its last message.</summary>
    private bool IsCovered(DeliveredEntry entry)
    {
        var (log, seq) = (KeyOf(entry), entry.Entry.Header.Seq);
        return HasSeen(log, new(seq, 0))
            && HasSeen(log, new(seq, ProtocolLimits.PayloadsPerEntryMax - 1));
    }

    private LogKey KeyOf(DeliveredEntry entry)
    {
        var log = entry.Entry.Header.Log;
        return _keys.TryGetValue(log, out var key) ? key : _keys[log] = LogKey.Of(log);
    }
}
