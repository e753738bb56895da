using System.Globalization;

namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// Keeps the ages in a shared store right. The server dates each entry by its own clock, and this
/// class records the jumps of that clock. It converts the dates to the node's clock, so a wrong
/// clock on one instance changes no age. Only the writer's thread may call its methods.
/// </summary>
internal sealed class StoreClock(SqlSession session, TimeProvider time)
{
    /// <summary>The key in <c>meta</c> of the clock with which the seat's own rows were dated.
    /// </summary>
    private const string LeadKey = "clock_lead";

    /// <summary>A smaller difference is no jump, as in <see cref="ClockCheck"/>.</summary>
    private const long Tolerance = TimeSpan.MillisecondsPerMinute;

    /// <summary>A check that takes longer cannot tell when the server has read its clock.</summary>
    private static readonly TimeSpan CheckTimeMax = TimeSpan.FromSeconds(10);

    private (long Server, TimeSpan Elapsed, long Shifted)? _last;
    private long _lead = time.GetUtcNow().ToUnixTimeMilliseconds()
        - ((ISharedSession)session).ReadTime();
    private long _jumps;

    /// <summary>The node sets it before the first check, because the store is opened earlier.
    /// </summary>
    public NodeClock? NodeClock { private get; set; }

    /// <inheritdoc cref="GossipRetentionOptions.ClockGrace"/>
    public TimeSpan Grace { get; set; } = new GossipRetentionOptions().ClockGrace;

    /// <summary>How far the node's clock is ahead of the server's. Thread-safe.</summary>
    public long Lead => Interlocked.Read(ref _lead);

    /// <summary>Rises whenever ages that were read before may have been wrong. Thread-safe.
    /// </summary>
    public long Jumps => Interlocked.Read(ref _jumps);

    /// <summary>Thread-safe.</summary>
    public DatedEntry Convert(DatedEntry entry)
    {
        var lead = Lead;
        return entry with { Stamped = entry.Stamped + lead, Arrived = entry.Arrived + lead };
    }

    /// <summary>Compares the clocks, and records a jump of the server's unless another node has.
    /// </summary>
    public void Check()
    {
        var began = ReadNow().Elapsed;
        var (seen, shifted) = session.Rows("SELECT seen, shifted FROM store_clock")
            .Select(row => (row.GetInt64(0), row.GetInt64(1))).Single();
        var server = ((ISharedSession)session).ReadTime();
        var now = ReadNow();
        if (now.Elapsed - began > CheckTimeMax)
        {
            Interlocked.Increment(ref _jumps);
            return;
        }

        // A node that has not watched the clock accepts any downtime within the grace.
        var (kept, passedMax) = _last is { } last && last.Shifted == shifted
            ? (last.Server + (long)(now.Elapsed - last.Elapsed).TotalMilliseconds, Tolerance)
            : (seen > 0 ? seen : server, Math.Max(Tolerance, (long)Grace.TotalMilliseconds));
        var leap = ClockLeap.Between(Math.Max(kept, seen), server, passedMax);
        leap = Math.Abs(leap.By) > Tolerance ? leap : default;
        var lead = now.UnixMilliseconds - server;
        if (leap.By != 0 || _last?.Shifted != shifted || Math.Abs(lead - Lead) > Tolerance)
        {
            Interlocked.Increment(ref _jumps);
        }

        Interlocked.Exchange(ref _lead, lead);
        var isDue = leap.By != 0 || server - seen > Tolerance / 2;
        if (!isDue || TryRecord(seen, server, leap) || leap.By == 0)
        {
            _last = (server, now.Elapsed, shifted + leap.By);
        }
    }

    /// <summary>
    /// Moves the times of the seat's publish keys, which its instances date by their own clocks.
    /// Returns how far the node's clock has jumped against the ages of the entries.
    /// </summary>
    public TimeSpan FollowNode(long now)
    {
        Check();
        if (_last is not var (_, _, shifted))
        {
            throw new StoreException(StoreFault.Io, "The database server has not told its time.");
        }

        var lead = Lead + shifted;
        var isKnown = long.TryParse(
            session.GetMeta(LeadKey), CultureInfo.InvariantCulture, out var before);
        var leap = isKnown && Math.Abs(lead - before) > Tolerance
            ? ClockLeap.Between(now - (lead - before), now, Tolerance)
            : default;
        session.Transact(() =>
        {
            if (leap.By != 0)
            {
                SqlPublishKeys.Follow(session, leap);
            }

            session.SetMeta(LeadKey, lead.ToString(CultureInfo.InvariantCulture));
        });
        return TimeSpan.FromMilliseconds(leap.By);
    }

    private ClockReading ReadNow() => NodeClock is { } clock
        ? clock.Now with { Elapsed = clock.RealNow.Elapsed }
        : new(time.GetElapsedTime(0), time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Returns false if another node has recorded a reading since this one has looked.
    /// </summary>
    private bool TryRecord(long seen, long server, ClockLeap leap)
    {
        var isRecorded = false;
        session.Transact(() =>
        {
            ((ISharedSession)session).LimitIdleTime();
            isRecorded = 1 == session.Change(
                "UPDATE store_clock SET seen = ?2, shifted = shifted + ?3 WHERE seen = ?1",
                seen, server, leap.By);
            if (isRecorded)
            {
                SqlEntryAges.Follow(session, leap);
            }
        });
        return isRecorded;
    }
}
