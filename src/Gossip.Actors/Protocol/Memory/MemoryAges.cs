namespace Gossip.Actors.Protocol.Memory;

/// <summary>Applies the ages that a peer tells with the entries of a memory topic.</summary>
internal static class MemoryAges
{
    /// <summary>A push tells no age, so an older entry would seem new to its receivers.</summary>
    private const long PushedAgeMaxMilliseconds = 10_000;

    /// <summary>
    /// Records the ages of admitted entries, and drops those that have expired: this node may have
    /// delivered them before it forgot their log. An entry above the delivered part of a known log
    /// cannot be such a copy, so it stays whatever the peer says. Returns the entries that stay and
    /// may be pushed on.
    /// </summary>
    public static Entry[] Adopt(
        TopicState topic, GossipOptions options, GossipMessage.PullResponse answer,
        Entry[] admitted, ClockReading now)
    {
        var keep = MemoryLimits.Of(topic, options).Keep.TotalMilliseconds;
        var floors = new SortedDictionary<LogId, long>();
        foreach (var entry in admitted.Where(entry => !StoredPolicy.Includes(entry, topic)))
        {
            var (log, seq) = entry.Dot;
            var age = answer.Ages?.GetValueOrDefault(entry.Dot) ?? default;
            var continuesLog = topic.Logs[log].Delivered is > 0 and var last && seq > last;
            if (age.ForExpiry > keep && !continuesLog)
            {
                floors[log] = Math.Max(seq + 1, floors.GetValueOrDefault(log));
            }
            else
            {
                (topic.Next.Ages ??= [])[entry.Dot] = (age, now.UnixMilliseconds);
            }
        }

        foreach (var (log, floor) in floors)
        {
            LogTruncation.Expire(topic, topic.Logs[log], floor);
        }

        return Array.FindAll(admitted, e => e.Dot.Seq >= floors.GetValueOrDefault(e.Dot.Log)
            && !(answer.Ages?.GetValueOrDefault(e.Dot).ForExpiry > PushedAgeMaxMilliseconds));
    }
}
