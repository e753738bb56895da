using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Remembers since when the order tokens of all topics have been unchanged, so that the topics
/// share one wait for an instance that has vanished. Thread-safe.
/// </summary>
internal sealed class TokenAges(DbOutbox outbox)
{
    private readonly Lock _gate = new();
    private Dictionary<string, long> _seenAt = [];
    private (TimeSpan Loss, TimeSpan Stop) _departures;

    /// <summary>Starts the time of each token in the table that has none yet.</summary>
    public async Task NoteAllAsync(DbContext db, CancellationToken stop)
    {
        var tokens = await db.Rows<OutboxTopic>().Select(row => row.OrderToken)
            .ToListAsync(stop).ConfigureAwait(false);
        lock (_gate)
        {
            ForgetAfterDeparture();
            var now = outbox.Time.GetTimestamp();
            _seenAt = tokens.Distinct()
                .ToDictionary(token => token, token => _seenAt.GetValueOrDefault(token, now));
        }
    }

    public async Task<TimeSpan> MeasureAsync(DbContext db, string token, CancellationToken stop)
    {
        lock (_gate)
        {
            ForgetAfterDeparture();
            if (_seenAt.TryGetValue(token, out var seenAt))
            {
                return outbox.Time.GetElapsedTime(seenAt);
            }
        }

        await NoteAllAsync(db, stop).ConfigureAwait(false);
        return TimeSpan.Zero;
    }

    /// <summary>An old token can belong to a member that has only just begun to restart.</summary>
    private void ForgetAfterDeparture()
    {
        var departures = (NodePeers.FindLastLoss(outbox.Node), NodePeers.FindLastStop(outbox.Node));
        if (departures != _departures)
        {
            _departures = departures;
            _seenAt.Clear();
        }
    }
}
