using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>What a poll has found in the table.</summary>
/// <param name="Topics">The topics that have rows.</param>
/// <param name="Failures">Descriptions of the oldest rows that keep failing.</param>
internal sealed record OutboxBacklog(List<OutboxBacklog.Topic> Topics, List<string> Failures)
{
    /// <summary>Keeps the text of the health check readable.</summary>
    public const int NamedMax = 5;

    /// <summary>A single failure is normal, for example while a peer restarts.</summary>
    private const int FailuresMin = 2;

    public static async Task<OutboxBacklog> ReadAsync(
        DbContext db, long now, CancellationToken stop)
    {
        var topics = await SelectTopics(db, now).ToListAsync(stop).ConfigureAwait(false);
        if (topics.TrueForAll(topic => topic.Failing == 0))
        {
            return new(topics, []);
        }

        var failing = await db.Rows<OutboxMessage>().Where(row => row.Failures >= FailuresMin)
            .OrderBy(row => row.Id).Take(NamedMax)
            .Select(row => new { row.Id, row.MessageId, row.Topic, row.Failures, row.LastError })
            .ToListAsync(stop).ConfigureAwait(false);
        return new(topics, failing.ConvertAll(row =>
            $"Row {row.Id} (message '{row.MessageId}' for '{row.Topic}') has failed "
            + $"{row.Failures} times: {row.LastError}"));
    }

    public static IQueryable<Topic> SelectTopics(DbContext db, long now) =>
        db.Rows<OutboxMessage>().GroupBy(row => row.Topic).Select(rows => new Topic(
            rows.Key,
            rows.Count(row => row.NotBefore <= now || row.Failures > 0),
            rows.Count(row => row.NotBefore > now && row.Failures == 0),
            rows.Count(row => row.Failures >= FailuresMin),
            rows.Count(row => row.Failures == 0 && row.LastError != null),
            rows.Min(row => row.DueAt),
            rows.Max(row => row.Failures > 0 ? row.NotBefore : 0)));

    public sealed record Topic(
        string Name, int Waiting, int Delayed, int Failing, int Unacknowledged, long FirstDueAt,
        long LastRetryAt);
}
