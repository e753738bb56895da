namespace Gossip.Actors.Storage.Memory;

/// <summary>The topics that were left in memory; see <see cref="ITopicRemovalStore"/>.</summary>
internal sealed class MemoryLeftTopics(SegmentLength segmentLength)
{
    private static readonly SeqRange AllSlots = new(1, Dot.SeqMax);

    private readonly Dictionary<TopicId, TopicName> _left = [];

    /// <summary>The highest position that readers may hold, by the name that they use.</summary>
    private readonly Dictionary<TopicName, long> _used = [];

    public IEnumerable<TopicRef> All => _left.Select(topic => new TopicRef(topic.Key, topic.Value));

    /// <summary>Returns what remains of a topic.</summary>
    public MemoryTopic Leave(TopicRef topic, MemoryTopic held)
    {
        _left[topic.Id] = topic.Name;
        _used[topic.Name] = Math.Max(held.Load().Position, held.PositionGaps.Last);
        return RemainsOf(topic, held);
    }

    /// <summary>Returns the state from which a topic starts that is being joined.</summary>
    public MemoryTopic Join(TopicRef topic, MemoryTopic? held) =>
        held is null ? new(topic.Id, topic.Name, segmentLength) { PositionGaps = GapOf(topic.Name) }
        : _left.Remove(topic.Id) ? RemainsOf(topic, held)
        : throw new InvariantException($"Topic {topic.Id} is joined under two names.");

    private IntervalSet GapOf(TopicName name) => _used.GetValueOrDefault(name) is > 0 and var used
        ? IntervalSet.UpTo(used + 1)
        : IntervalSet.Empty;

    private MemoryTopic RemainsOf(TopicRef topic, MemoryTopic held)
    {
        var record = held.Load();
        var policyLogs = record.Policies.Where(entry => entry.Header.IsPolicy)
            .Select(entry => entry.Header.Log).ToHashSet();
        var remains = new MemoryTopic(topic.Id, topic.Name, segmentLength)
        {
            PositionGaps = GapOf(topic.Name).Union(held.PositionGaps),
            History = RandomSource.NextHex(16),
        };
        remains.Advance(held.Generation);
        remains.Commit(new()
        {
            Topic = topic.Id,
            Number = 0,
            Entries = [.. policyLogs.SelectMany(log => held.Read(log, AllSlots))],
            Logs =
            [
                .. from log in record.Logs
                   where policyLogs.Contains(log.Log) || log.ClosedAt is not null
                   select policyLogs.Contains(log.Log)
                       ? log
                       : new() { Log = log.Log, Closure = log.Closure, PolicyEnd = log.PolicyEnd },
            ],
            Policies = record.Policies,
            Erasures = record.Erasures,
            Tombstones = [.. held.ErasedLogs.SelectMany(log => held.ReadTombstones(log, AllSlots))],
            Unconfirmed = record.Unconfirmed,
        });
        return remains;
    }
}
