using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The time of the outbox and the inbox. All instances share their tables, so they follow the
/// database's clock if their own differs from it. A database without a clock of its own, such as
/// SQLite, leaves the decision to the node. Times are in Unix milliseconds, which every provider
/// can compare. Thread-safe.
/// </summary>
internal sealed class OutboxClock(DbOutbox outbox)
{
    /// <summary>In milliseconds; the same tolerance as between nodes.</summary>
    public const long Tolerance = 30_000;

    private const long SampleLifetimeMilliseconds = 60_000;

    private volatile Sample? _sample;

    /// <summary>The time for new rows.</summary>
    public long Now => LocalNow + (DatabaseOffset ?? 0);

    /// <summary>The time from which the lifetime of a new record is counted.</summary>
    public long Latest =>
        FollowsNode ? Clocks.Latest(outbox.Node, Time).ToUnixTimeMilliseconds() : Now;

    /// <summary>The time by which a row is certainly due.</summary>
    public long DueBy =>
        FollowsNode ? Clocks.Earliest(outbox.Node, Time).ToUnixTimeMilliseconds() : Now;

    /// <summary>
    /// Whether the instance has just started, and neither its database nor a member has shown a
    /// clock yet. Until then, no delayed row is due and no record is old.
    /// </summary>
    public bool AwaitsWitness => FollowsNode && Clocks.AwaitsWitness(outbox.Node);

    /// <summary>Whether the database has shown its clock.</summary>
    public bool IsFromDatabase => _sample is not null;

    /// <summary>The earliest time that any clock shows, by which old records are deleted.</summary>
    public long Earliest => Math.Min(DueBy, LocalNow);

    /// <summary>By how much the database's clock is ahead; null unless they disagree.</summary>
    /// <remarks>Without a sample it reads no clock, because that would wait for the node.</remarks>
    public long? DatabaseOffset =>
        _sample is { } sample && sample.Origin + Elapsed - LocalNow is var offset
        && Math.Abs(offset) > Tolerance
            ? offset
            : null;

    private bool FollowsNode => _sample is null && !outbox.IsNodeless;

    private TimeProvider Time => outbox.Time;

    private long LocalNow => Time.GetUtcNow().ToUnixTimeMilliseconds();

    private long Elapsed => (long)Time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Reads the database's clock, unless the last reading still agrees.</summary>
    /// <remarks>An application that supplies its own time, as in a test, decides alone.</remarks>
    public async Task CompareAsync(DbContext db, CancellationToken stop)
    {
        var isRecent = Elapsed - _sample?.At < SampleLifetimeMilliseconds;
        var isReal = Clocks.IsReal(Time) || outbox.Options.ComparesAnyClock;
        if (!isReal || (isRecent && DatabaseOffset is null)
            || Providers.ClockQueryOf(db) is not { } query)
        {
            return;
        }

        var times =
            await db.Database.SqlQueryRaw<long>(query).ToListAsync(stop).ConfigureAwait(false);
        var elapsed = Elapsed;
        _sample = new(times[0] - elapsed, elapsed);
    }

    /// <summary>What the database's clock showed at this one's timestamp 0, as read at a time.
    /// </summary>
    private sealed record Sample(long Origin, long At);
}
