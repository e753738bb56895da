using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Finds who keeps entries beyond a limit after a sweep, and the topics that are full because of
/// that.
/// </summary>
internal sealed class HoldReview(GossipRetentionOptions retention)
{
    /// <summary>Even without a grace, a brief lag of a consumer or a peer refuses nothing.
    /// </summary>
    private static readonly TimeSpan RefusalDelayMin = TimeSpan.FromSeconds(10);

    private Dictionary<HeldEntries, TimeSpan> _since = [];

    /// <summary>
    /// What has lasted for <c>retention.grace</c>. A new consumer holds the whole topic for a
    /// moment, which must not stop its publishers.
    /// </summary>
    public ImmutableArray<HeldEntries> Lasting { get; private set; } = [];

    /// <param name="topics">All topics. Their selections must not be finished yet.</param>
    /// <param name="now">The monotonic time.</param>
    public void Update(IReadOnlyCollection<TopicRetention> topics, TimeSpan now)
    {
        var found = topics.SelectMany(FindInTopic).Concat(FindInNode(topics)).ToList();
        _since = found.Concat(found.Select(held => held with { RefusesPublishes = false }))
            .Distinct().ToDictionary(held => held, held => _since.GetValueOrDefault(held, now));
        Lasting =
        [
            .. _since.Where(held => now - held.Value >= retention.Grace)
                .Where(held => !held.Key.RefusesPublishes || now - held.Value >= RefusalDelayMin)
                .Select(held => held.Key)
                .OrderByDescending(held => held.RefusesPublishes)
                .DistinctBy(held => (held.Topic, held.Holder)),
        ];
    }

    private static IEnumerable<HeldEntries> FindInTopic(TopicRetention topic)
    {
        var held = topic.FindTooOld().ToList();
        foreach (var (cause, (_, quota)) in topic.Limits.Where(limit => limit.Bounds.Bytes > 0))
        {
            var logs = topic.FindHeld(cause, topic.Grace);
            if (logs.Sum(log => log.Bytes) > quota)
            {
                var isFull = cause == DeletionCause.Quota && CountRefusing(logs) > quota;
                held.AddRange(Describe(topic, logs, isFull));
            }
        }

        return held;
    }

    /// <summary>
    /// Names the topics with the most held bytes, until the others take at most half of the quota.
    /// A consumer that is a little behind must not stop its topic because another one is down.
    /// </summary>
    private IEnumerable<HeldEntries> FindInNode(IEnumerable<TopicRetention> topics)
    {
        var quota = retention.BytesMax;
        var held = topics.Where(_ => quota > 0)
            .Select(topic => (topic, Logs: topic.FindHeld(DeletionCause.Quota, topic.NodeGrace)))
            .ToList();
        return FindLargest(logs => logs.Sum(log => log.Bytes), isFull: false)
            .Concat(FindLargest(CountRefusing, isFull: true));

        List<HeldEntries> FindLargest(Func<List<HeldLog>, long> count, bool isFull)
        {
            List<HeldEntries> found = [];
            var left = held.Sum(each => count(each.Logs));
            var largest = left > quota ? held.OrderByDescending(e => count(e.Logs)).ToList() : [];
            foreach (var (topic, logs) in largest.TakeWhile(_ => left > quota / 2))
            {
                left -= count(logs);
                found.AddRange(Describe(topic, logs, isFull));
            }

            return found;
        }
    }

    private static long CountRefusing(List<HeldLog> logs) =>
        logs.Where(log => log.Holds.Exists(hold => hold.RefusesPublishes)).Sum(log => log.Bytes);

    private static IEnumerable<HeldEntries> Describe(
        TopicRetention topic, List<HeldLog> logs, bool isFull) =>
        from log in logs
        from hold in log.Holds
        where hold.Holder is not null
        select new HeldEntries(topic.Topic, hold.Holder!, isFull && hold.RefusesPublishes);
}

/// <summary>The bytes of a log that stay only because these holds cover the first of them.
/// </summary>
internal readonly record struct HeldLog(long Bytes, List<Hold> Holds);
